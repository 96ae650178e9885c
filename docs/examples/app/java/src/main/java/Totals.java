// Kafka Streams aggregations. The first argument is the processing.guarantee. The second is `sum`, for a running total per key,
// or `window`, for tumbling windows that list their orders. With --no-changelog, the state is only in the instance's memory.
// With --on-disk, it is in RocksDB. Further arguments of the form KEY=VALUE are settings.
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.Suppressed;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;

public class Totals {
  public static void main(String[] arguments) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", System.getenv("ORDEAL_BOOTSTRAP_SERVERS"));
    settings.put("application.id", System.getenv("ORDEAL_GROUP_ID"));
    settings.put("state.dir", System.getenv("ORDEAL_STATE_DIR"));
    settings.put("processing.guarantee", arguments[0]);
    settings.put("commit.interval.ms", "500");
    List<String> options = List.of(arguments);
    options.stream().map(option -> option.split("=", 2)).filter(pair -> pair.length == 2).forEach(pair -> settings.put(pair[0], pair[1]));
    if (!options.contains("group.protocol=streams")) { // with which the brokers set these
      settings.put("session.timeout.ms", "6000");
      settings.put("heartbeat.interval.ms", "1000");
    }

    StreamsBuilder builder = new StreamsBuilder();
    var orders = builder.stream(System.getenv("ORDEAL_INPUT_TOPIC"), Consumed.with(Serdes.String(), Serdes.String())).groupByKey();
    var results = arguments[1].equals("sum")
        ? orders.aggregate(() -> "0", (key, order, total) -> Long.toString(Long.parseLong(total) + amount(order)), store(options)).toStream()
        : orders.windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofSeconds(2), Duration.ofSeconds(1)))
            .aggregate(() -> "", (key, order, listed) -> listed + order, store(options))
            .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()))
            .toStream().map((window, listed) -> KeyValue.pair(window.key(), listed));
    results.to(System.getenv("ORDEAL_OUTPUT_TOPIC"), Produced.with(Serdes.String(), Serdes.String()));

    KafkaStreams streams = new KafkaStreams(builder.build(), settings);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }

  private static long amount(String order) {
    return Long.parseLong(order.replaceAll(".*\"amount\":(\\d+).*", "$1"));
  }

  private static <Store extends StateStore> Materialized<String, String, Store> store(List<String> options) {
    var store = Materialized.<String, String, Store>with(Serdes.String(), Serdes.String())
        .withStoreType(options.contains("--on-disk") ? BuiltInDslStoreSuppliers.ROCKS_DB : BuiltInDslStoreSuppliers.IN_MEMORY);
    return options.contains("--no-changelog") ? store.withLoggingDisabled() : store;
  }
}
