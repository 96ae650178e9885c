import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.context.EmbeddedKafka;

/** A record that keeps failing passes the retry topics, which Spring creates, and reaches the handler of dead letters. */
@SpringBootTest(properties = "spring.kafka.consumer.auto-offset-reset=earliest")
@EmbeddedKafka(topics = "payments")
class DeadLetterTest {
  @Autowired KafkaTemplate<String, String> template;
  @Autowired Payments payments;

  @Configuration
  @EnableAutoConfiguration
  @org.springframework.scheduling.annotation.EnableScheduling
  static class App {
    @Bean
    Payments payments() {
      return new Payments();
    }
  }

  static class Payments {
    final CountDownLatch attempts = new CountDownLatch(3);
    final BlockingQueue<String> dead = new LinkedBlockingQueue<>();

    @RetryableTopic(attempts = "3", backOff = @BackOff(delay = 100))
    @KafkaListener(topics = "payments", groupId = "payers")
    void pay(String payment) {
      attempts.countDown();
      throw new IllegalStateException("declined");
    }

    @DltHandler
    void giveUp(String payment) {
      dead.add(payment);
    }
  }

  @Test
  void givesUp() throws Exception {
    template.send("payments", "payment 1");
    assertEquals("payment 1", payments.dead.poll(60, TimeUnit.SECONDS));
    assertEquals(0, payments.attempts.getCount());
  }
}
