// Spring Kafka: a record listener whose failures go to a dead-letter topic after two retries.
import java.util.Map;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.util.backoff.FixedBackOff;

public class Payments {
  public static void main(String[] arguments) {
    String servers = System.getenv("ORDEAL_BOOTSTRAP_SERVERS");
    Map<String, Object> writing = Map.of("bootstrap.servers", servers);
    Map<String, Object> reading = Map.of("bootstrap.servers", servers, "group.id", "payments", "auto.offset.reset", "earliest");
    var template = new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(writing, new StringSerializer(), new StringSerializer()));
    var properties = new ContainerProperties(System.getenv("ORDEAL_INPUT_TOPIC"));
    properties.setMessageListener((MessageListener<String, String>) order ->
        template.send(System.getenv("ORDEAL_OUTPUT_TOPIC"), order.key(), "{\"paid\":" + order.value() + "}").join());
    var container = new ConcurrentMessageListenerContainer<>(
        new DefaultKafkaConsumerFactory<>(reading, new StringDeserializer(), new StringDeserializer()), properties);
    container.setConcurrency(2);
    container.setCommonErrorHandler(new DefaultErrorHandler(new DeadLetterPublishingRecoverer(template), new FixedBackOff(500, 2)));
    Runtime.getRuntime().addShutdownHook(new Thread(container::stop));
    container.start();
  }
}
