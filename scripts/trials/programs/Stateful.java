// Exactly-once Kafka Streams applications with a persistent store. They compile with Kafka Streams 3.4 to 4.2.
// `count` numbers the inputs of each key, with a cache and a standby replica. `deduplicate` drops the inputs that it has seen.
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

public class Stateful {
  static class Count extends ContextualProcessor<String, String, String, String> {
    public void process(Record<String, String> order) {
      KeyValueStore<String, Long> store = context().getStateStore("store");
      Long before = store.get(order.key());
      long count = before == null ? 1 : before + 1;
      store.put(order.key(), count);
      context().forward(order.withValue("{\"count\":" + count + "," + order.value().substring(1)));
    }
  }

  static class Deduplicate extends ContextualProcessor<String, String, String, String> {
    public void process(Record<String, String> order) {
      KeyValueStore<String, Long> store = context().getStateStore("store");
      if (store.putIfAbsent(order.value(), 1L) != null) return;
      context().forward(order);
      if (order.value().hashCode() % 5 == 0) store.flush(); // as RocksDB does whenever a memtable is full
    }
  }

  public static void main(String[] arguments) {
    boolean counts = arguments[0].equals("count");
    Properties settings = new Properties();
    settings.put("bootstrap.servers", System.getenv("ORDEAL_BOOTSTRAP_SERVERS"));
    settings.put("application.id", System.getenv("ORDEAL_GROUP_ID"));
    settings.put("state.dir", System.getenv("ORDEAL_STATE_DIR"));
    settings.put("processing.guarantee", "exactly_once_v2");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    settings.put("commit.interval.ms", "500");
    settings.put("heartbeat.interval.ms", "1000");
    settings.put("num.standby.replicas", counts ? "1" : "0");

    var store = Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore("store"), Serdes.String(), Serdes.Long());
    Topology topology = new Topology()
        .addSource("source", System.getenv("ORDEAL_INPUT_TOPIC"))
        .<String, String, String, String>addProcessor("processor", () -> counts ? new Count() : new Deduplicate(), "source")
        .addStateStore(counts ? store.withCachingEnabled() : store, "processor")
        .addSink("sink", System.getenv("ORDEAL_OUTPUT_TOPIC"), "processor");

    KafkaStreams streams = new KafkaStreams(topology, settings);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
