// Kafka's Java clients: only the instance that holds a file lock works, and the other one is idle.
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Standby {
  public static void main(String[] arguments) throws Exception {
    String servers = System.getenv("ORDEAL_BOOTSTRAP_SERVERS");
    Map<String, Object> reading = Map.of("bootstrap.servers", servers, "group.id", "standby", "enable.auto.commit", false);
    Path lock = Path.of(System.getenv("ORDEAL_SHARED_DIR"), "leader.lock");
    try (var file = FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        var leadership = file.lock();
        var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
        var producer = new KafkaProducer<>(Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer())) {
      consumer.subscribe(List.of(System.getenv("ORDEAL_INPUT_TOPIC")));
      while (true) {
        List<Future<?>> writes = new ArrayList<>();
        for (var order : consumer.poll(Duration.ofSeconds(1))) {
          writes.add(producer.send(new ProducerRecord<>(System.getenv("ORDEAL_OUTPUT_TOPIC"), order.key(), order.value())));
        }
        for (Future<?> write : writes) {
          write.get();
        }
        consumer.commitSync();
      }
    }
  }
}
