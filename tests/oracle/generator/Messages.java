import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Fills Apache Kafka's generated message classes with deterministic values and prints, side by side,
 * the bytes and the JSON that Apache's own classes write for one version.
 *
 * The message definition (shipped in the jars) lists the fields of each version. A JSON tree is built
 * from it, and Kafka's JsonConverter turns the tree into a data object, which is serialized. The bytes
 * must survive a round trip unchanged; the JSON is printed from the deserialized object.
 */
final class Messages {
    static final ObjectMapper JSON = new ObjectMapper().enable(JsonParser.Feature.ALLOW_COMMENTS);
    static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    static final HexFormat HEX = HexFormat.of();

    static final List<String> CASES = List.of("defaults", "populated-1", "populated-2", "populated-3", "nulls", "unicode",
        "empty-arrays", "int64-extremes", "long-lengths", "unknown-tags");

    /** The number of dropped cases, by reason. */
    static final Map<String, Integer> DROPPED = new TreeMap<>();

    /** A message definition and the generated class that goes with it. */
    static final class Kind {
        final String name;
        final JsonNode definition;
        final Class<?> dataClass;
        final Method fromJson;
        final Method toJson;

        Kind(Class<?> dataClass, JsonNode definition) throws ReflectiveOperationException {
            this.dataClass = dataClass;
            this.definition = definition;
            this.name = definition.get("name").asText();
            Class<?> converter = Class.forName(dataClass.getName() + "JsonConverter");
            this.fromJson = converter.getMethod("read", JsonNode.class, short.class);
            this.toJson = converter.getMethod("write", dataClass, short.class, boolean.class);
        }

        short lowest() throws ReflectiveOperationException {
            return dataClass.getField("LOWEST_SUPPORTED_VERSION").getShort(null);
        }

        short highest() throws ReflectiveOperationException {
            return dataClass.getField("HIGHEST_SUPPORTED_VERSION").getShort(null);
        }

        Message blank() throws ReflectiveOperationException {
            return (Message) dataClass.getConstructor().newInstance();
        }

        boolean flexible(short version) {
            return has(definition.path("flexibleVersions").asText("none"), version);
        }
    }

    record Fixture(String name, JsonNode json, ArrayNode unknownTags, byte[] bytes) { }

    static JsonNode definition(String resource) throws Exception {
        try (InputStream in = Messages.class.getClassLoader().getResourceAsStream(resource)) {
            if (in == null) throw new IllegalStateException("no resource " + resource);
            return JSON.readTree(in);
        }
    }

    /** Kafka's version ranges: "none", "3", "0-3", "2+". */
    static boolean has(String range, int version) {
        if (range == null || range.isEmpty() || range.equals("none")) return false;
        if (range.endsWith("+")) return version >= Integer.parseInt(range.substring(0, range.length() - 1));
        int dash = range.indexOf('-');
        if (dash < 0) return version == Integer.parseInt(range);
        return version >= Integer.parseInt(range.substring(0, dash)) && version <= Integer.parseInt(range.substring(dash + 1));
    }

    /** A few tagged fields declare only taggedVersions. */
    static boolean inVersion(JsonNode field, int version) {
        return has(field.path("versions").asText(field.path("taggedVersions").asText("0+")), version);
    }

    static String camel(String name) {
        return Character.toLowerCase(name.charAt(0)) + name.substring(1);
    }

    static List<Fixture> fixtures(Kind kind, short version, boolean longLengths) throws Exception {
        List<Fixture> out = new ArrayList<>();
        for (String name : CASES) {
            if (name.equals("int64-extremes") && !usesType(kind.definition, kind.definition.get("fields"), version, "int64")) continue;
            if (name.equals("unknown-tags") && !kind.flexible(version)) continue;
            if (name.equals("long-lengths") && !longLengths) continue;
            if (kind.definition.get("fields").isEmpty() && !name.equals("defaults") && !name.equals("unknown-tags")) continue;
            Fixture fixture = fixture(kind, version, name);
            if (fixture != null) out.add(fixture);
        }
        return out;
    }

    static Fixture fixture(Kind kind, short version, String name) throws Exception {
        Message data;
        ArrayNode tags = NODES.arrayNode();
        byte[] bytes;
        try {
            if (name.equals("defaults")) {
                data = kind.blank();
            } else {
                ObjectNode tree = new Filler(kind, version, name).struct(kind.definition.get("fields"), kind.name, 0);
                data = (Message) kind.fromJson.invoke(null, tree, version);
            }
            if (name.equals("unknown-tags")) addUnknownTags(kind.definition, kind.definition.get("fields"), version, data, "$", tags);
            bytes = write(data, version);
        } catch (ReflectiveOperationException | RuntimeException e) {
            Throwable cause = e.getCause() != null ? e.getCause() : e;
            dropped(kind, version, name, cause.getClass().getSimpleName() + ": " + cause.getMessage());
            return null;
        }
        Message again = kind.blank();
        ByteBufferAccessor reader = new ByteBufferAccessor(ByteBuffer.wrap(bytes));
        again.read(reader, version);
        if (reader.remaining() != 0 || !Arrays.equals(bytes, write(again, version))) {
            dropped(kind, version, name, "write-read-write changed the bytes");
            return null;
        }
        JsonNode json = (JsonNode) kind.toJson.invoke(null, again, version, true);
        showRecords(kind.definition, kind.definition.get("fields"), version, again, json);
        json = JSON.readTree(JSON.writeValueAsString(json));
        if (!name.equals("unknown-tags")) {
            Message fromJson = (Message) kind.fromJson.invoke(null, json, version);
            if (!Arrays.equals(bytes, write(fromJson, version))) {
                dropped(kind, version, name, "the printed JSON does not lead back to the bytes");
                return null;
            }
        }
        return new Fixture(name, json, tags, bytes);
    }

    static void dropped(Kind kind, short version, String name, String why) {
        DROPPED.merge(kind.name + " v" + version + " " + name + ": " + why, 1, Integer::sum);
    }

    static byte[] write(Message message, short version) {
        ByteBuffer buffer = MessageUtil.toByteBufferAccessor(message, version).buffer().duplicate();
        buffer.rewind();
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    // ---- the definition ------------------------------------------------------------------------

    static JsonNode fieldsOf(JsonNode definition, JsonNode field) {
        if (field.has("fields")) return field.get("fields");
        String type = field.get("type").asText();
        if (type.startsWith("[]")) type = type.substring(2);
        for (JsonNode common : definition.path("commonStructs"))
            if (common.get("name").asText().equals(type)) return common.get("fields");
        return null;
    }

    static boolean usesType(JsonNode definition, JsonNode fields, int version, String wanted) {
        for (JsonNode field : fields) {
            if (!inVersion(field, version)) continue;
            String type = field.get("type").asText();
            if (type.equals(wanted) || type.equals("[]" + wanted)) return true;
            JsonNode inner = fieldsOf(definition, field);
            if (inner != null && inner != fields && usesType(definition, inner, version, wanted)) return true;
        }
        return false;
    }


    static Object get(Object data, String name) throws ReflectiveOperationException {
        return data.getClass().getMethod(camel(name)).invoke(data);
    }

    /** Kafka prints every "records" field as empty bytes; this substitutes the real bytes in base64. */
    static void showRecords(JsonNode definition, JsonNode fields, int version, Object data, JsonNode json) throws Exception {
        for (JsonNode field : fields) {
            if (!inVersion(field, version)) continue;
            String name = field.get("name").asText();
            String type = field.get("type").asText();
            if (type.equals("records")) {
                BaseRecords records = (BaseRecords) get(data, name);
                if (records != null) {
                    ByteBuffer buffer = ((MemoryRecords) records).buffer().duplicate();
                    byte[] bytes = new byte[buffer.remaining()];
                    buffer.get(bytes);
                    ((ObjectNode) json).put(camel(name), bytes);
                }
                continue;
            }
            JsonNode inner = fieldsOf(definition, field);
            if (inner == null) continue;
            Object value = get(data, name);
            JsonNode printed = json.get(camel(name));
            if (value == null || printed == null || printed.isNull()) continue;
            if (value instanceof Collection<?> elements) {
                int i = 0;
                for (Object element : elements) showRecords(definition, inner, version, element, printed.get(i++));
            } else {
                showRecords(definition, inner, version, value, printed);
            }
        }
    }

    /** Adds unknown tagged fields to every structure of the message. */
    @SuppressWarnings("unchecked")
    static void addUnknownTags(JsonNode definition, JsonNode fields, int version, Object data, String path, ArrayNode out) throws Exception {
        List<RawTaggedField> tags = ((Message) data).unknownTaggedFields();
        tags.add(tag(out, path, 100, new byte[] {1, 2, 3}));
        if (path.equals("$")) {
            tags.add(tag(out, path, 200, new byte[0]));
            tags.add(tag(out, path, 20000, "unknown-tag-with-a-longer-value".repeat(5).getBytes()));
        }
        for (JsonNode field : fields) {
            if (!inVersion(field, version)) continue;
            JsonNode inner = fieldsOf(definition, field);
            if (inner == null) continue;
            String name = field.get("name").asText();
            Object value = get(data, name);
            if (value instanceof Collection<?> elements) {
                int i = 0;
                for (Object element : elements)
                    addUnknownTags(definition, inner, version, element, path + "." + camel(name) + "[" + i++ + "]", out);
            } else if (value != null) {
                addUnknownTags(definition, inner, version, value, path + "." + camel(name), out);
            }
        }
    }

    static RawTaggedField tag(ArrayNode out, String path, int tag, byte[] data) {
        out.addObject().put("path", path).put("tag", tag).put("hex", HEX.formatHex(data));
        return new RawTaggedField(tag, data);
    }

    // ---- values --------------------------------------------------------------------------------

    static final String[] WORDS = {"orders", "payments", "client-1", "a", "group.one", "x_y-z.0", "PLAINTEXT", "broker-7.example", "retention.ms", "604800000"};
    static final String[] UNICODE = {"größe", "日本語", "Ωmega-✓", "emoji-😀", "naïve café", "मुंबई", "e\u0301 combining", "nul-\u0000-inside", "\"quoted\\\"\n"};
    static final long[] EXTREMES = {Long.MAX_VALUE, Long.MIN_VALUE, (1L << 53) + 1, -(1L << 53) - 1, -1L, 1L << 32, Long.MAX_VALUE - 1};
    static final int[] LENGTHS = {126, 127, 128, 200};

    /** Builds the JSON tree for one case; a value depends only on message, case and path, not on the version. */
    static final class Filler {
        final Kind kind;
        final int version;
        final String mode;
        final boolean wide;
        int extremes;
        int lengths;

        Filler(Kind kind, int version, String mode) {
            this.kind = kind;
            this.version = version;
            this.mode = mode.equals("unknown-tags") ? "populated-1" : mode;
            this.wide = mode.equals("populated-2") || mode.equals("populated-3");
        }

        ObjectNode struct(JsonNode fields, String path, int depth) {
            ObjectNode out = NODES.objectNode();
            for (JsonNode field : fields) {
                if (!inVersion(field, version)) continue;
                String name = field.get("name").asText();
                out.set(camel(name), value(field, path + "." + name, depth));
            }
            return out;
        }

        JsonNode value(JsonNode field, String path, int depth) {
            Random random = new Random((path + "/" + mode).hashCode() * 31L + 17);
            random.nextInt();
            String type = field.get("type").asText();
            boolean nullable = has(field.path("nullableVersions").asText("none"), version);
            if (nullable && (mode.equals("nulls") || wide && random.nextInt(4) == 0)) return NODES.nullNode();
            if (!type.startsWith("[]")) return single(field, type, path, depth, random);
            String element = type.substring(2);
            boolean primitive = fieldsOf(kind.definition, field) == null;
            int n = switch (mode) {
                case "empty-arrays" -> 0;
                case "nulls", "unicode" -> 1;
                case "long-lengths" -> primitive && !element.equals("string") ? 130 : 1;
                case "populated-2", "populated-3" -> depth > 2 ? random.nextInt(2) : random.nextInt(4);
                default -> depth > 1 ? 1 : 1 + random.nextInt(2);
            };
            ArrayNode out = NODES.arrayNode();
            for (int i = 0; i < n; i++)
                out.add(single(field, element, path + "[" + i + "]", depth + 1, new Random((path + i + mode).hashCode() * 31L + 7)));
            return out;
        }

        JsonNode single(JsonNode field, String type, String path, int depth, Random random) {
            random.nextInt();
            switch (type) {
                case "bool":
                    return NODES.booleanNode(mode.equals("populated-1") || random.nextBoolean());
                case "int8":
                    return NODES.numberNode((byte) integer(random, Byte.MIN_VALUE, Byte.MAX_VALUE));
                case "int16":
                    return NODES.numberNode((short) integer(random, Short.MIN_VALUE, Short.MAX_VALUE));
                case "uint16":
                    return NODES.numberNode((int) integer(random, 0, 65535));
                case "int32":
                    return NODES.numberNode((int) integer(random, Integer.MIN_VALUE, Integer.MAX_VALUE));
                case "uint32":
                    return NODES.numberNode(integer(random, 0, 0xffffffffL));
                case "int64":
                    if (mode.equals("int64-extremes")) return NODES.numberNode(EXTREMES[extremes++ % EXTREMES.length]);
                    return NODES.numberNode(integer(random, -(1L << 53) + 1, (1L << 53) - 1));
                case "float64":
                    return NODES.numberNode(new double[] {0.1, -1.5, Math.PI, 1e300, -0.0, 42}[random.nextInt(6)]);
                case "string":
                    return NODES.textNode(string(random));
                case "uuid":
                    return NODES.textNode(new Uuid(random.nextLong(), random.nextLong()).toString());
                case "bytes": {
                    int n = mode.equals("empty-arrays") ? 0 : mode.equals("long-lengths") ? LENGTHS[lengths++ % 4] : 1 + random.nextInt(12);
                    byte[] bytes = new byte[n];
                    random.nextBytes(bytes);
                    return NODES.binaryNode(bytes);
                }
                case "records":
                    return NODES.binaryNode(records(random));
                default: {
                    JsonNode inner = fieldsOf(kind.definition, field);
                    if (inner == null || depth > 12) throw new IllegalStateException("type " + type + " at " + path);
                    return struct(inner, path, depth + 1);
                }
            }
        }

        long integer(Random random, long min, long max) {
            if (mode.equals("empty-arrays") || mode.equals("nulls")) return random.nextInt(100);
            if (!wide) return 1 + random.nextInt((int) Math.min(max - 1, 9000));
            return switch (random.nextInt(5)) {
                case 0 -> min;
                case 1 -> max;
                case 2 -> min < 0 ? -1 : 0;
                case 3 -> min / 2 + random.nextInt(100);
                default -> max / 3 + random.nextInt(100);
            };
        }

        String string(Random random) {
            return switch (mode) {
                case "empty-arrays" -> "";
                case "unicode" -> UNICODE[random.nextInt(UNICODE.length)];
                case "long-lengths" -> "L".repeat(LENGTHS[lengths++ % LENGTHS.length]);
                default -> WORDS[random.nextInt(WORDS.length)];
            };
        }

        byte[] records(Random random) {
            if (mode.equals("empty-arrays")) return new byte[0];
            SimpleRecord record = new SimpleRecord(1700000000000L + random.nextInt(1000), ("key-" + random.nextInt(10)).getBytes(), ("value-" + random.nextInt(1000)).getBytes());
            MemoryRecords records = MemoryRecords.withRecords(RecordBatch.MAGIC_VALUE_V2, 0L, Compression.NONE, TimestampType.CREATE_TIME, record);
            byte[] bytes = new byte[records.sizeInBytes()];
            records.buffer().duplicate().get(bytes);
            return bytes;
        }
    }
}
