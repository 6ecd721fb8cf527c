import java.util.Properties;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;

/**
 * Adds up the topic `payments`, whose keys are ACCOUNT/NUMBER, into `totals` by account, with exactly-once processing and
 * otherwise the default settings. It runs until it is killed or fails. Arguments: bootstrap, state directory, and
 * further settings as KEY=VALUE.
 */
public class PaymentTotals {
  public static void main(String[] args) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[0]);
    settings.put("state.dir", args[1]);
    settings.put("application.id", "streams");
    settings.put("processing.guarantee", "exactly_once_v2");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    for (int at = 2; at < args.length; at++) settings.put(args[at].split("=")[0], args[at].split("=")[1]);
    StreamsBuilder builder = new StreamsBuilder();
    builder.<String, String>stream("payments")
        .groupBy((key, amount) -> key.split("/")[0], Grouped.as("sums"))
        .reduce((sum, amount) -> String.valueOf(Long.parseLong(sum) + Long.parseLong(amount)), Materialized.as("sums"))
        .toStream()
        .to("totals");
    KafkaStreams streams = new KafkaStreams(builder.build(), settings);
    streams.setStateListener((state, previous) -> {
      System.out.println("state " + state);
      if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
    });
    // The commit of a transaction that has timed out gets INVALID_TXN_STATE, which ends a thread.
    if (Boolean.getBoolean("survives.timeouts"))
      streams.setUncaughtExceptionHandler(error -> error.getCause() instanceof InvalidTxnStateException
          ? StreamThreadExceptionResponse.REPLACE_THREAD
          : StreamThreadExceptionResponse.SHUTDOWN_CLIENT);
    streams.start();
  }
}
