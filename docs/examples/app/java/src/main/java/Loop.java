// A consume-transform-produce loop. It is at-least-once by default, and at-most-once with --commit-first.
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Loop {
  public static void main(String[] arguments) throws Exception {
    boolean commitFirst = List.of(arguments).contains("--commit-first");
    String servers = System.getenv("ORDEAL_BOOTSTRAP_SERVERS");
    Map<String, Object> reading = Map.of(
        "bootstrap.servers", servers,
        "group.id", System.getenv("ORDEAL_GROUP_ID"),
        "enable.auto.commit", false,
        "auto.offset.reset", "earliest",
        "session.timeout.ms", 6000,
        "heartbeat.interval.ms", 1000,
        "fetch.min.bytes", 4000,
        "fetch.max.wait.ms", 100);
    Map<String, Object> writing = Map.of("bootstrap.servers", servers);
    try (var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
        var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer())) {
      consumer.subscribe(List.of(System.getenv("ORDEAL_INPUT_TOPIC")));
      while (true) {
        ConsumerRecords<String, String> orders = consumer.poll(Duration.ofSeconds(1));
        if (orders.isEmpty()) continue;
        if (commitFirst) consumer.commitSync();
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (ConsumerRecord<String, String> order : orders) {
          String value = order.value().toUpperCase(Locale.ROOT);
          sent.add(producer.send(new ProducerRecord<>(System.getenv("ORDEAL_OUTPUT_TOPIC"), order.key(), value)));
        }
        for (Future<RecordMetadata> outcome : sent) outcome.get();
        try {
          if (!commitFirst) consumer.commitSync();
        } catch (CommitFailedException | RebalanceInProgressException refused) {
          System.err.println("the commit failed, so these records will be read again: " + refused);
        }
      }
    }
  }
}
