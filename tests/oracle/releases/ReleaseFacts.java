import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;

/**
 * Prints the API versions and feature levels of Kafka releases, one fact per line. Each argument is
 * RELEASE=CLASS_PATH. The classes differ between releases, so they are used through reflection.
 */
public class ReleaseFacts {
  public static void main(String[] args) throws Exception {
    for (String arg : args) {
      String[] parts = arg.split("=", 2);
      List<URL> jars = new ArrayList<>();
      for (String path : parts[1].split(File.pathSeparator)) jars.add(new File(path).toURI().toURL());
      try (URLClassLoader loader = new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
        printApis(parts[0], loader);
        printFeatures(parts[0], loader);
      }
    }
  }

  static void printApis(String release, ClassLoader loader) throws Exception {
    for (Object api : loader.loadClass("org.apache.kafka.common.message.ApiMessageType").getEnumConstants()) {
      Object highest = has(api.getClass(), "highestSupportedVersion", boolean.class)
          ? api.getClass().getMethod("highestSupportedVersion", boolean.class).invoke(api, false)
          : call(api, "highestSupportedVersion");
      String listeners = call(api, "listeners").toString().replaceAll("[\\[\\] ]", "");
      print(release, "api", call(api, "apiKey"), call(api, "lowestSupportedVersion"), highest, listeners);
    }
  }

  /** The levels of a cluster that is formatted with the release's defaults. */
  static void printFeatures(String release, ClassLoader loader) throws Exception {
    Class<?> versions = find(loader, "MetadataVersion");
    if (versions == null) return;
    Object latest = versions.getMethod(has(versions, "latestProduction") ? "latestProduction" : "latest").invoke(null);
    print(release, "feature", "metadata.version", call(latest, "featureLevel"));
    Class<?> features = find(loader, "Feature");
    if (features == null) return;
    for (Object feature : (List<?>) features.getField("PRODUCTION_FEATURES").get(null))
      print(release, "feature", call(feature, "featureName"), features.getMethod("defaultLevel", versions).invoke(feature, latest));
  }

  static Class<?> find(ClassLoader loader, String name) {
    try {
      return loader.loadClass("org.apache.kafka.server.common." + name);
    } catch (ClassNotFoundException missing) {
      return null;
    }
  }

  static boolean has(Class<?> type, String name, Class<?>... parameters) {
    try {
      type.getMethod(name, parameters);
      return true;
    } catch (NoSuchMethodException missing) {
      return false;
    }
  }

  static Object call(Object target, String name) throws Exception {
    Method method = target.getClass().getMethod(name);
    return method.invoke(target);
  }

  static void print(Object... values) {
    System.out.println(String.join(" ", java.util.Arrays.stream(values).map(String::valueOf).toList()));
  }
}
