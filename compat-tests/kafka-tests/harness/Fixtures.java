package pyralog;

import java.util.Map;
import java.util.Properties;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtMethod;

/** Substitutes for Kerberos and for Java classes, in tests that need them only to set up a cluster. */
public final class Fixtures {
    public static final String PASSWORD = "secret";

    private static final String PRINCIPAL_BUILDER = "principal.builder.class";
    private static final String AUTHORIZER = "authorizer.class.name";
    private static final String SERVER_RULES = "RULE:^O=A server,CN=.*$/server/,RULE:^O=A .*,CN=super-user$/server/,";

    /** `CLASS#METHOD` of the running test. */
    static volatile String test = "";

    private static boolean isTest(String pattern) {
        return test.matches(".*\\.(" + pattern + ")(#.*)?");
    }

    /** These use GSSAPI because it is Kafka's default. Tests about Kerberos or about several mechanisms keep it. */
    public static boolean replacesKerberos() {
        return isTest("SaslSslAdminIntegrationTest|SaslSslConsumerTest|SaslPlaintextConsumerTest");
    }

    /** These wait for an altered store to appear in the broker's KafkaConfig object. */
    static boolean readsAlteredStores() {
        return isTest("DynamicBrokerReconfigurationTest#test(Key|Trust)StoreAlter");
    }

    /** The short names of the principals that the tests would create in Kerberos. */
    public static Map<String, String> users() {
        return Map.of("kafka", PASSWORD, "client", PASSWORD, "client2", PASSWORD);
    }

    /** Writes copies of two classes that use PLAIN in place of Kerberos while `replacesKerberos`. */
    static void writeClasses(String folder) throws Exception {
        String condition = "if (pyralog.Fixtures.replacesKerberos()";
        var pool = new ClassPool(true);
        CtClass module = pool.get("org.apache.kafka.security.JaasModule");
        module.getDeclaredMethod("krb5LoginModule").insertBefore(condition + ") return plainLoginModule("
            + "$4.split(\"[/@]\")[0], pyralog.Fixtures.PASSWORD, false, pyralog.Fixtures.users());");
        module.writeFile(folder);
        CtClass builders = pool.get("org.apache.kafka.common.network.ChannelBuilders");
        CtMethod ofClient = builders.getDeclaredMethod("clientChannelBuilder");
        ofClient.insertBefore(condition + " && \"GSSAPI\".equals($5)) $5 = \"PLAIN\";");
        builders.writeFile(folder);
    }

    static void substitute(Properties node) {
        if (replacesKerberos()) {
            node.put("sasl.enabled.mechanisms", "PLAIN");
            node.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
        } else if (isTest("SslEndToEndAuthorizationTest")) {
            node.remove(PRINCIPAL_BUILDER);
            node.put("ssl.principal.mapping.rules", SERVER_RULES + "DEFAULT");
        } else if (isTest("SslAdminIntegrationTest") && !test.contains("ynchronousAuthorizer")) {
            node.remove(PRINCIPAL_BUILDER);
            node.put("ssl.principal.mapping.rules", SERVER_RULES + "RULE:^O=A .*,CN=client$/client/,RULE:^.*$/ANONYMOUS/");
            // The subclass only adds hooks for the tests of synchronous and asynchronous authorizers.
            node.put(AUTHORIZER, "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        } else if (isTest("AlterUserScramCredentialsRequestTest")) {
            // Together they allow everything.
            node.remove(PRINCIPAL_BUILDER);
            node.remove(AUTHORIZER);
        }
    }
}
