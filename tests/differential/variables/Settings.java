import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import kafka.docker.KafkaDockerWrapper$;
import scala.jdk.javaapi.CollectionConverters;

/** Each line of the file has the variables of one container, separated by tabs. Prints the settings that Kafka derives. */
public class Settings {
    public static void main(String[] args) throws Exception {
        for (var line : Files.readAllLines(Path.of(args[0]), StandardCharsets.UTF_8)) {
            var variables = new HashMap<String, String>();
            for (var variable : line.split("\t")) {
                var parts = variable.split("=", 2);
                variables.put(parts[0], parts[1]);
            }
            var environment = scala.collection.immutable.Map.from(CollectionConverters.asScala(variables));
            System.out.println(KafkaDockerWrapper$.MODULE$.getServerConfigsFromEnv(environment).mkString("\t"));
        }
    }
}
