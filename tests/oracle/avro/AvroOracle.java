import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import java.util.stream.IntStream;
import org.apache.avro.*;
import org.apache.avro.generic.*;
import org.apache.avro.io.*;
import org.apache.avro.util.internal.Accessor;

/** Reads one case per line from a file, and writes what Apache Avro makes of it to another. See check.ts. */
@SuppressWarnings("deprecation")
public class AvroOracle {
  /** Prints numbers as Java 19 and newer do. Older ones give some floats, such as 2^31, a digit too many. */
  static final ObjectMapper JSON = JsonMapper.builder().enable(StreamWriteFeature.USE_FAST_DOUBLE_WRITER).build();
  static final HexFormat HEX = HexFormat.of();

  public static void main(String[] args) throws IOException {
    try (BufferedReader in = Files.newBufferedReader(Path.of(args[0]));
        Writer out = Files.newBufferedWriter(Path.of(args[1]))) {
      for (String line; (line = in.readLine()) != null; ) {
        try {
          out.write(judge(JSON.readTree(line)) + "\n");
        } catch (UnsupportedOperationException error) {
          out.write("{\"hasCrashed\":true}\n");
        }
      }
    }
  }

  /** Null if Avro rejects the text or one of its references. */
  static Schema parse(JsonNode test, String text, boolean isNew, List<Schema> references) {
    Schema.Parser parser = new Schema.Parser(isNew ? NameValidator.STRICT_VALIDATOR : NameValidator.NO_VALIDATION);
    parser.setValidateDefaults(isNew);
    try {
      for (JsonNode reference : test.get("references")) references.add(parser.parse(reference.asText()));
      Schema schema = parser.parse(text);
      // Without validation Avro turns a symbol that is not a string into null. Confluent rejects that.
      for (Schema type : parser.getTypes().values())
        if (type.getType() == Schema.Type.ENUM && type.hasEnumSymbol(null)) return null;
      return schema;
    } catch (RuntimeException | StackOverflowError error) {
      // Avro crashes when it checks an object default against a record that encloses it, even if the default is valid.
      if ("Schema fields not set yet".equals(error.getMessage())) throw new UnsupportedOperationException(error);
      return null;
    }
  }

  static ObjectNode judge(JsonNode test) throws IOException {
    ObjectNode result = JSON.createObjectNode();
    boolean isNew = test.get("isNew").asBoolean();
    List<Schema> references = new ArrayList<>();
    Schema schema = parse(test, test.get("schema").asText(), isNew, references);
    if (schema == null) return result;
    result.put("plain", schema.toString(references, false)).put("resolved", schema.toString());
    // Avro can print a schema as text that it cannot parse, or that means another schema.
    Schema reloaded = parse(test, schema.toString(references, false), isNew, new ArrayList<>());
    result.put("reloads", reloaded != null && reloaded.equals(schema));
    try {
      Set<String> known = new HashSet<>();
      for (Schema reference : references) known.add(reference.getFullName());
      String sorted = JSON.writeValueAsString(sorted(schema, known));
      result.put("normalized", parse(test, sorted, isNew, new ArrayList<>()).toString(references, false));
    } catch (RuntimeException error) {
      // Avro has no typed value for a default that does not fit the first branch of its union.
    }
    Schema other = parse(test, test.get("other").asText(), isNew, new ArrayList<>());
    if (other != null) result.putArray("findings").add(findings(schema, other)).add(findings(other, schema));
    if (other != null && !test.get("payloads").isEmpty())
      result.put("readByOther", readError(schema, other, test.get("payloads").get(0)));
    ArrayNode payloads = result.putArray("payloads");
    for (JsonNode payload : test.get("payloads")) payloads.add(payload(schema, payload));
    return result;
  }

  /** Null if the check throws, which a registry takes as incompatible. */
  static ArrayNode findings(Schema reader, Schema writer) {
    try {
      ArrayNode list = JSON.createArrayNode();
      for (var one : SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult().getIncompatibilities())
        list.add(one.getType() + " " + one.getLocation());
      return list;
    } catch (AvroRuntimeException error) {
      return null;
    }
  }

  /** Empty if the reader's schema reads the payload; null if Avro has no grammar for the pair. */
  static String readError(Schema writer, Schema reader, JsonNode payload) {
    try {
      readWhole(new GenericDatumReader<>(writer, reader, new GenericData().setFastReaderEnabled(false)), payload);
      return "";
    } catch (StackOverflowError error) {
      return null;
    } catch (IOException | RuntimeException error) {
      return hasGapInGrammar(error) ? null : error.toString();
    }
  }

  static ObjectNode payload(Schema schema, JsonNode payload) {
    ObjectNode result = JSON.createObjectNode();
    GenericData data = new GenericData().setFastReaderEnabled(false);
    GenericDatumReader<Object> reader = new GenericDatumReader<>(schema, schema, data) {
      @Override
      protected Object newMap(Object old, int size) {
        return new LinkedHashMap<>();
      }
    };
    GenericDatumWriter<Object> writer = new GenericDatumWriter<>(schema, data);
    try {
      Object value = readWhole(reader, payload);
      ByteArrayOutputStream json = new ByteArrayOutputStream(), binary = new ByteArrayOutputStream();
      Encoder encoder = EncoderFactory.get().jsonEncoder(schema, json);
      writer.write(value, encoder);
      encoder.flush();
      // Avro writes no JSON at all for a record without fields.
      if (json.size() == 0) return result;
      String text = json.toString(StandardCharsets.UTF_8);
      result.put("json", text);
      try {
        value = reader.read(null, DecoderFactory.get().jsonDecoder(schema, text));
      } catch (AvroTypeException error) {
        // Avro writes NaN and the infinities as strings, but does not read them.
        if (error.getMessage().matches("(?s).*Expected (float|double)\\. Got VALUE_STRING")) return result;
        throw error;
      }
      encoder = EncoderFactory.get().binaryEncoder(binary, null);
      writer.write(value, encoder);
      encoder.flush();
      return result.put("hex", HEX.formatHex(binary.toByteArray()));
    } catch (StackOverflowError error) {
      // Avro cannot build its grammar if a record always contains itself, even in a branch that is not used.
      return result;
    } catch (IOException | RuntimeException error) {
      return hasGapInGrammar(error) ? validity(schema, payload) : result.put("error", error.toString());
    }
  }

  /** `Symbol.flatten` leaves nulls in the grammar of some records that contain each other, as with seed 1222045. */
  static boolean hasGapInGrammar(Exception error) {
    return error instanceof NullPointerException
        && error.getStackTrace()[0].getClassName().equals("org.apache.avro.io.parsing.Parser");
  }

  /** The verdict of the fast reader, which needs no grammar. JSON does need one, so the result has none. */
  static ObjectNode validity(Schema schema, JsonNode payload) {
    try {
      readWhole(new GenericDatumReader<>(schema, schema, new GenericData().setFastReaderEnabled(true)), payload);
      return JSON.createObjectNode();
    } catch (IOException | RuntimeException error) {
      return JSON.createObjectNode().put("error", error.toString());
    }
  }

  static Object readWhole(DatumReader<Object> reader, JsonNode payload) throws IOException {
    BinaryDecoder decoder = DecoderFactory.get().binaryDecoder(HEX.parseHex(payload.asText()), null);
    Object value = reader.read(null, decoder);
    if (!decoder.isEnd()) throw new IOException("bytes follow the value");
    return value;
  }

  /** The schema with sorted properties and aliases, the logical type first, and defaults as Avro's typed values. */
  static Object sorted(Schema schema, Set<String> known) {
    Map<String, Object> out = new LinkedHashMap<>();
    out.put("type", schema.getType().getName());
    switch (schema.getType()) {
      case UNION -> {
        return schema.getTypes().stream().map(branch -> sorted(branch, known)).toList();
      }
      case ARRAY -> out.put("items", sorted(schema.getElementType(), known));
      case MAP -> out.put("values", sorted(schema.getValueType(), known));
      case RECORD, ENUM, FIXED -> {
        if (!known.add(schema.getFullName())) return schema.getFullName();
        out.put("name", schema.getName());
        out.put("namespace", Objects.toString(schema.getNamespace(), ""));
        if (schema.getDoc() != null && !schema.getDoc().isEmpty()) out.put("doc", schema.getDoc());
        out.put("aliases", new TreeSet<>(schema.getAliases()));
        if (schema.getType() == Schema.Type.FIXED) out.put("size", schema.getFixedSize());
        else if (schema.getType() == Schema.Type.RECORD)
          out.put("fields", schema.getFields().stream().map(field -> sorted(field, known)).toList());
        else {
          out.put("symbols", schema.getEnumSymbols());
          out.put("default", schema.getEnumDefault());
        }
      }
      default -> {}
    }
    if (schema.getLogicalType() != null) out.put("logicalType", schema.getLogicalType().getName());
    if (schema.getLogicalType() instanceof LogicalTypes.Decimal decimal) {
      out.put("precision", decimal.getPrecision());
      if (decimal.getScale() != 0) out.put("scale", decimal.getScale());
    }
    out.putAll(sortedProperties(schema));
    return out;
  }

  static Object sorted(Schema.Field field, Set<String> known) {
    Map<String, Object> out = new LinkedHashMap<>(Map.of("name", field.name(), "order", field.order().name()));
    out.put("type", sorted(field.schema(), known));
    out.put("doc", field.doc());
    out.put("aliases", new TreeSet<>(field.aliases()));
    if (field.hasDefaultValue()) out.put("default", sortedValue(field.defaultVal(), Accessor.defaultValue(field)));
    out.putAll(sortedProperties(field));
    return out;
  }

  static Map<String, Object> sortedProperties(JsonProperties owner) {
    return sortedMap(owner.getObjectProps(), JSON.missingNode());
  }

  static Map<String, Object> sortedMap(Map<?, ?> map, JsonNode written) {
    Map<String, Object> out = new TreeMap<>();
    map.forEach((key, value) -> out.put(key.toString(), sortedValue(value, written.path(key.toString()))));
    return out;
  }

  /** `written` is the default as the schema has it. */
  static Object sortedValue(Object value, JsonNode written) {
    if (Objects.requireNonNull(value) == JsonProperties.NULL_VALUE) return null;
    if (value instanceof Map<?, ?> map) return sortedMap(map, written);
    if (value instanceof List<?> list)
      return IntStream.range(0, list.size()).mapToObj(at -> sortedValue(list.get(at), written.path(at))).toList();
    // Avro's bytes have a question mark for each character above U+00FF. Pyralog does not change the default.
    return value instanceof byte[] ? written.textValue() : value;
  }
}
