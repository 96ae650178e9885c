import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.context.EmbeddedKafka;

/** A read_committed listener sees only the transaction that has committed. */
@SpringBootTest(properties = {
  "spring.kafka.producer.transaction-id-prefix=tx-",
  "spring.kafka.consumer.isolation-level=read-committed",
  "spring.kafka.consumer.auto-offset-reset=earliest"
})
@EmbeddedKafka(topics = "ledger", brokerProperties = {"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1"})
class TransactionalTemplateTest {
  @Autowired KafkaTemplate<String, String> template;
  @Autowired App app;

  @Configuration
  @EnableAutoConfiguration
  static class App {
    final BlockingQueue<String> received = new LinkedBlockingQueue<>();

    @KafkaListener(topics = "ledger", groupId = "auditors")
    void receive(String entry) {
      received.add(entry);
    }
  }

  @Test
  void hidesAnAbortedEntry() throws Exception {
    try {
      template.executeInTransaction(operations -> {
        operations.send("ledger", "account", "aborted").join();
        throw new UnsupportedOperationException();
      });
    } catch (UnsupportedOperationException expected) {
      template.executeInTransaction(operations -> operations.send("ledger", "account", "committed"));
    }
    assertEquals("committed", app.received.poll(60, TimeUnit.SECONDS));
  }
}
