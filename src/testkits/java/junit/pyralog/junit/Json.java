package pyralog.junit;

import static java.util.stream.Collectors.joining;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The JSON that the broker reads and writes. A library for it could clash with that of the project under test. */
final class Json {
    private final String text;
    private int at;

    private Json(String text) {
        this.text = text;
    }

    /** A duration is written as milliseconds. */
    static String write(Object value) {
        return switch (value) {
            case null -> "null";
            case Boolean _, Number _ -> value.toString();
            case Duration duration -> String.valueOf(duration.toMillis());
            case CharSequence string -> quote(string);
            case Collection<?> elements -> elements.stream().map(Json::write).collect(joining(",", "[", "]"));
            case Map<?, ?> members -> members.entrySet().stream()
                    .map(member -> quote(member.getKey().toString()) + ":" + write(member.getValue()))
                    .collect(joining(",", "{", "}"));
            default -> throw new IllegalArgumentException("Cannot write a " + value.getClass().getName() + " as JSON");
        };
    }

    private static String quote(CharSequence string) {
        StringBuilder quoted = new StringBuilder("\"");
        for (char c : string.toString().toCharArray()) {
            if (c == '"' || c == '\\') {
                quoted.append('\\').append(c);
            } else if (c < ' ' || Character.isSurrogate(c)) {
                quoted.append(String.format("\\u%04x", (int) c));
            } else {
                quoted.append(c);
            }
        }
        return quoted.append('"').toString();
    }

    /** Whole numbers become {@code Long} and others {@code Double}. */
    static Map<String, Object> read(String text) {
        try {
            return object(new Json(text).value());
        } catch (IllegalArgumentException | IndexOutOfBoundsException | ClassCastException e) {
            throw new PyralogException("Expected a JSON object from the broker, but got: " + text, e);
        }
    }

    @SuppressWarnings("unchecked")
    static Map<String, Object> object(Object value) {
        return (Map<String, Object>) value;
    }

    static <T> List<T> list(Object value, Function<Object, T> element) {
        return ((List<?>) value).stream().map(element).toList();
    }

    static int integer(Object value) {
        return Math.toIntExact((Long) value);
    }

    private Object value() {
        if (skip('{')) {
            Map<String, Object> members = new LinkedHashMap<>();
            while (!skip('}')) {
                String name = (String) value();
                skip(':');
                members.put(name, value());
                skip(',');
            }
            return members;
        }
        if (skip('[')) {
            List<Object> elements = new ArrayList<>();
            while (!skip(']')) {
                elements.add(value());
                skip(',');
            }
            return elements;
        }
        return skip('"') ? string() : literal();
    }

    private boolean skip(char expected) {
        while (Character.isWhitespace(text.charAt(at))) {
            at++;
        }
        if (text.charAt(at) != expected) {
            return false;
        }
        at++;
        return true;
    }

    private String string() {
        StringBuilder string = new StringBuilder();
        for (char c = text.charAt(at++); c != '"'; c = text.charAt(at++)) {
            string.append(c == '\\' ? escaped() : c);
        }
        return string.toString();
    }

    private char escaped() {
        char c = text.charAt(at++);
        if (c != 'u') {
            return "\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(c));
        }
        at += 4;
        return (char) Integer.parseInt(text, at - 4, at, 16);
    }

    private Object literal() {
        int start = at;
        while (",]}".indexOf(text.charAt(at)) < 0) {
            at++;
        }
        String word = text.substring(start, at).strip();
        return switch (word) {
            case "null" -> null;
            case "true", "false" -> Boolean.valueOf(word);
            default -> number(word);
        };
    }

    private static Number number(String word) {
        try {
            return Long.valueOf(word);
        } catch (NumberFormatException e) {
            return Double.valueOf(word);
        }
    }
}
