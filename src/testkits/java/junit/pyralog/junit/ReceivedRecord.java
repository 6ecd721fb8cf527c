package pyralog.junit;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A record from {@link Controls#waitForRecords}. A key or value with a schema is decoded to the text of its JSON. Each
 * method for data returns null if that is null or absent.
 */
public final class ReceivedRecord {
    private final Map<String, Object> fields;
    private final Map<String, Map<String, Object>> headers = new LinkedHashMap<>();

    ReceivedRecord(Object json) {
        fields = Json.object(json);
        for (Map<String, Object> header : Json.list(fields.get("headers"), Json::object)) {
            headers.put((String) header.get("name"), header);
        }
    }

    public String topic() {
        return (String) fields.get("topic");
    }

    public int partition() {
        return Json.integer(fields.get("partition"));
    }

    public long offset() {
        return (Long) fields.get("offset");
    }

    public Instant timestamp() {
        return Instant.ofEpochMilli(((Number) fields.get("timestamp")).longValue());
    }

    public String key() {
        return text(keyBytes());
    }

    public byte[] keyBytes() {
        return bytesIn(fields, "key");
    }

    public String value() {
        return text(valueBytes());
    }

    public byte[] valueBytes() {
        return bytesIn(fields, "value");
    }

    /** Parses a value that is a JSON object. Whole numbers become {@code Long} and others {@code Double}. */
    public Map<String, Object> json() {
        String value = value();
        return value == null ? null : Json.read(value);
    }

    /** The last header with this name. */
    public String header(String name) {
        return text(headerBytes(name));
    }

    public byte[] headerBytes(String name) {
        return bytesIn(headers.getOrDefault(name, Map.of()), "value");
    }

    @Override
    public String toString() {
        return fields.toString();
    }

    private static byte[] bytesIn(Map<String, Object> source, String name) {
        if (source.get(name + "Base64") instanceof String encoded) {
            return Base64.getDecoder().decode(encoded);
        }
        return source.get(name) instanceof String text ? text.getBytes(StandardCharsets.UTF_8) : null;
    }

    private static String text(byte[] bytes) {
        return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
    }
}
