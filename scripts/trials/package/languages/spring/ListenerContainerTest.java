import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** There is no Spring context: the test takes the broker as a parameter, and starts a listener container itself. */
@EmbeddedKafka
class ListenerContainerTest {
  @Test
  void receives(EmbeddedKafkaBroker broker) throws Exception {
    var producers = new DefaultKafkaProducerFactory<Integer, String>(KafkaTestUtils.producerProps(broker.getBrokersAsString()));
    new KafkaTemplate<>(producers).send("created-on-use", 1, "first").get();
    var received = new LinkedBlockingQueue<ConsumerRecord<Integer, String>>();
    var properties = new ContainerProperties("created-on-use");
    properties.setMessageListener((MessageListener<Integer, String>) received::add);
    var settings = KafkaTestUtils.consumerProps(broker.getBrokersAsString(), "readers", false);
    var container = new KafkaMessageListenerContainer<>(new DefaultKafkaConsumerFactory<Integer, String>(settings), properties);
    container.start();
    try {
      assertEquals("first", received.poll(60, TimeUnit.SECONDS).value());
    } finally {
      container.stop();
      producers.destroy();
    }
  }
}
