// A Spring Kafka batch listener that waits for its writes, with the default error handling. --transactional makes it exactly-once.
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.transaction.KafkaTransactionManager;

public class Batches {
  public static void main(String[] arguments) {
    Map<String, String> env = System.getenv();
    boolean transactional = List.of(arguments).contains("--transactional");
    Map<String, Object> writing = Map.of("bootstrap.servers", env.get("ORDEAL_BOOTSTRAP_SERVERS"));
    Map<String, Object> reading = Map.of("bootstrap.servers", env.get("ORDEAL_BOOTSTRAP_SERVERS"), "group.id", env.get("ORDEAL_GROUP_ID"),
        "auto.offset.reset", "earliest", "isolation.level", transactional ? "read_committed" : "read_uncommitted",
        "session.timeout.ms", 6000, "heartbeat.interval.ms", 1000);
    var producers = new DefaultKafkaProducerFactory<>(writing, new StringSerializer(), new StringSerializer());
    var properties = new ContainerProperties(env.get("ORDEAL_INPUT_TOPIC"));
    if (transactional) {
      producers.setTransactionIdPrefix(env.get("ORDEAL_TRANSACTIONAL_ID") + "-");
      properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
    }
    var template = new KafkaTemplate<>(producers);
    properties.setMessageListener((BatchMessageListener<String, String>) orders -> orders.stream()
        .map(order -> template.send(env.get("ORDEAL_OUTPUT_TOPIC"), order.key(), order.value().toUpperCase(Locale.ROOT)))
        .toList()
        .forEach(CompletableFuture::join));

    var container = new KafkaMessageListenerContainer<>(
        new DefaultKafkaConsumerFactory<>(reading, new StringDeserializer(), new StringDeserializer()), properties);
    Runtime.getRuntime().addShutdownHook(new Thread(container::stop));
    container.start();
  }
}
