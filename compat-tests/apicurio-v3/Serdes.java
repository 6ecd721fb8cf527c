import com.google.protobuf.Api;
import com.google.protobuf.Message;
import com.google.protobuf.SourceContext;
import io.apicurio.registry.serde.avro.AvroKafkaDeserializer;
import io.apicurio.registry.serde.avro.AvroKafkaSerializer;
import io.apicurio.registry.serde.protobuf.ProtobufKafkaDeserializer;
import io.apicurio.registry.serde.protobuf.ProtobufKafkaSerializer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;

/** Round trips through Apicurio's serializers, each with empty caches. Prints one line `NAME: RESULT` for each. */
public class Serdes {
  static String url;

  static Map<String, Object> config(String... pairs) {
    Map<String, Object> config = new HashMap<>(Map.of("apicurio.registry.url", url, "apicurio.registry.retry-count", "0"));
    for (int at = 0; at < pairs.length; at += 2) config.put("apicurio.registry." + pairs[at], pairs[at + 1]);
    return config;
  }

  static GenericRecord person(boolean hasAge) {
    Schema address = SchemaBuilder.record("people.Address").fields().requiredString("city").endRecord();
    var fields = SchemaBuilder.record("people.Person").fields().name("home").type(address).noDefault();
    var person = new GenericRecordBuilder((hasAge ? fields.requiredInt("age") : fields).endRecord());
    if (hasAge) person.set("age", 36);
    return person.set("home", new GenericRecordBuilder(address).set("city", "London").build()).build();
  }

  static Object avro(String topic, GenericRecord record, String... pairs) {
    var serializer = new AvroKafkaSerializer<GenericRecord>();
    var deserializer = new AvroKafkaDeserializer<GenericRecord>();
    serializer.configure(config(pairs), false);
    deserializer.configure(config(pairs), false);
    return deserializer.deserialize(topic, serializer.serialize(topic, record));
  }

  static Object protobuf(String... pairs) throws Exception {
    var serializer = new ProtobufKafkaSerializer<Api>();
    var deserializer = new ProtobufKafkaDeserializer<Message>();
    serializer.configure(config(pairs), false);
    deserializer.configure(config(pairs), false);
    Api api = Api.newBuilder().setName("api").setSourceContext(SourceContext.newBuilder().setFileName("file")).build();
    Message decoded = deserializer.deserialize("apis", serializer.serialize("apis", api));
    return Api.parseFrom(decoded.toByteArray()).getSourceContext().getFileName();
  }

  static void print(String name, Callable<Object> roundTrip) {
    Object result;
    try {
      result = roundTrip.call();
    } catch (Exception failure) {
      Throwable cause = failure;
      while (cause.getCause() != null) cause = cause.getCause();
      result = cause instanceof io.apicurio.registry.rest.client.models.RuleViolationProblemDetails problem
          ? problem.getName()
          : cause instanceof io.apicurio.registry.rest.client.models.ProblemDetails other ? other.getDetail() : cause;
    }
    System.out.println(name + ": " + result);
  }

  public static void main(String[] args) {
    url = args[0];
    print("avro registered", () -> avro("people", person(false), "auto-register", "true"));
    print("avro found by content", () -> avro("people", person(false)));
    print("avro latest by global id", () -> avro("people", person(false), "find-latest", "true", "use-id", "globalId"));
    print("avro dereferenced", () -> avro("people", person(false), "dereference-schema", "true", "use-id", "globalId"));
    print("avro in a group", () -> avro("people", person(true), "auto-register", "true", "artifact.group-id", "g"));
    print("avro incompatible", () -> avro("people", person(true), "auto-register", "true"));
    print("protobuf registered", () -> protobuf("auto-register", "true"));
    print("protobuf found by content", () -> protobuf());
    // The HTTP client's threads would keep the process alive.
    System.exit(0);
  }
}
