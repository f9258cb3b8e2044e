package billing;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Deserializer;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;

/** Sample programs with Spring Boot. The argument selects a variant; test/chaos/spring.long.test.ts has the verdicts. */
@SpringBootApplication(proxyBeanMethods = false)
public class SpringBilling {
  private static String variant;
  private final KafkaTemplate<String, String> template;

  SpringBilling(KafkaTemplate<String, String> template) {
    this.template = template;
  }

  public static void main(String[] args) {
    variant = args[0];
    Class<?> deserializer = variant.equals("poisoned") ? OrderDeserializer.class : ErrorHandlingDeserializer.class;
    Map<String, Object> settings = new HashMap<>();
    settings.put("logging.level.root", "error");
    settings.put("spring.main.banner-mode", "off");
    settings.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    settings.put("spring.kafka.consumer.value-deserializer", deserializer.getName());
    settings.put("spring.kafka.consumer.properties.spring.deserializer.value.delegate.class", OrderDeserializer.class.getName());
    var application = new SpringApplication(SpringBilling.class);
    application.setDefaultProperties(settings);
    application.run();
  }

  @KafkaListener(topics = "orders", groupId = "billing")
  void bill(ConsumerRecord<String, String> order) {
    if (order.value() == null) return;
    var send = template.send("invoices", order.key(), order.value());
    if (!variant.equals("does-not-wait")) send.join();
  }

  public static class OrderDeserializer implements Deserializer<String> {
    @Override
    public String deserialize(String topic, byte[] data) {
      String text = data == null ? null : new String(data, StandardCharsets.UTF_8);
      if (text != null && !text.startsWith("{\"id\"")) throw new SerializationException("not an order");
      return text;
    }
  }
}
