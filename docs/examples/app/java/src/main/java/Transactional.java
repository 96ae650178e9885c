// An exactly-once loop that commits outputs and offsets in one transaction.
// It exits on any error. The next start aborts the open transaction and resumes from the committed offsets.
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Transactional {
  public static void main(String[] arguments) {
    Map<String, String> env = System.getenv();
    String servers = env.get("ORDEAL_BOOTSTRAP_SERVERS");
    Map<String, Object> writing = Map.of("bootstrap.servers", servers, "transactional.id", env.get("ORDEAL_TRANSACTIONAL_ID"));
    Map<String, Object> reading = Map.of("bootstrap.servers", servers, "group.id", env.get("ORDEAL_GROUP_ID"),
        "enable.auto.commit", false, "auto.offset.reset", "earliest", "isolation.level", "read_committed",
        "session.timeout.ms", 6000, "heartbeat.interval.ms", 1000);
    try (var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer())) {
      producer.initTransactions();
      consumer.subscribe(List.of(env.get("ORDEAL_INPUT_TOPIC")));
      while (true) {
        var orders = consumer.poll(Duration.ofSeconds(1));
        if (orders.isEmpty()) continue;
        producer.beginTransaction();
        for (var order : orders) {
          producer.send(new ProducerRecord<>(env.get("ORDEAL_OUTPUT_TOPIC"), order.key(), order.value().toUpperCase(Locale.ROOT)));
        }
        producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
        producer.commitTransaction();
      }
    }
  }
}
