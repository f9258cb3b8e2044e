package shop;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.test.annotation.DirtiesContext;

@SpringBootTest(properties = {"spring.kafka.consumer.auto-offset-reset=earliest", "logging.level.root=error"})
@EmbeddedKafka(topics = {"orders", "invoices"})
@DirtiesContext
class ShopTest {
  static final BlockingQueue<String> INVOICES = new LinkedBlockingQueue<>();

  @SpringBootApplication
  static class Shop {
    @KafkaListener(topics = "orders", groupId = "billing")
    @SendTo("invoices")
    String bill(String order) {
      return "invoice for " + order;
    }

    @KafkaListener(topics = "invoices", groupId = "mail")
    void mail(String invoice) {
      INVOICES.add(invoice);
    }
  }

  @RepeatedTest(10)
  void anOrderGetsAnInvoice(@Autowired KafkaTemplate<Object, Object> template) throws InterruptedException {
    template.send("orders", "tea");
    assertEquals("invoice for tea", INVOICES.poll(2, MINUTES));
  }
}
