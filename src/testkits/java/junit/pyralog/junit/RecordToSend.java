package pyralog.junit;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A record for {@link Controls#send}, as in {@code RecordToSend.to("orders").key("7").value("two shirts")}. A key or
 * value is a string or a byte array; maps, lists, numbers and booleans become JSON, or are encoded with their schema.
 */
public final class RecordToSend {
    private final Map<String, Object> fields = new LinkedHashMap<>();
    private final List<Map<String, Object>> headers = new ArrayList<>();

    private RecordToSend() {
    }

    public static RecordToSend to(String topic) {
        return new RecordToSend().with("topic", topic);
    }

    public RecordToSend key(Object key) {
        putData(fields, "key", key);
        return this;
    }

    public RecordToSend value(Object value) {
        putData(fields, "value", value);
        return this;
    }

    public RecordToSend header(String name, String value) {
        return withHeader(name, value);
    }

    public RecordToSend header(String name, byte[] value) {
        return withHeader(name, value);
    }

    /** By default it is that of the key, or 0 without a key. */
    public RecordToSend partition(int partition) {
        return with("partition", partition);
    }

    public RecordToSend timestamp(Instant timestamp) {
        return with("timestamp", timestamp.toEpochMilli());
    }

    /** See {@link #valueSchema}. */
    public RecordToSend keySchema(Object schema) {
        return with("keySchema", schema);
    }

    /** Takes a subject, the id of a schema, or a map such as {@code Map.of("schema", text)}. */
    public RecordToSend valueSchema(Object schema) {
        return with("valueSchema", schema);
    }

    Map<String, Object> arguments() {
        return fields;
    }

    private RecordToSend with(String name, Object value) {
        fields.put(name, value);
        return this;
    }

    private RecordToSend withHeader(String name, Object value) {
        Map<String, Object> header = new LinkedHashMap<>(Map.of("name", name));
        putData(header, "value", value);
        headers.add(header);
        return with("headers", headers);
    }

    private static void putData(Map<String, Object> target, String name, Object data) {
        target.keySet().removeAll(List.of(name, name + "Base64", name + "Json"));
        if (data instanceof byte[] bytes) {
            target.put(name + "Base64", Base64.getEncoder().encodeToString(bytes));
        } else if (data instanceof CharSequence) {
            target.put(name, data);
        } else if (data != null) {
            target.put(name + "Json", Json.write(data));
        }
    }
}
