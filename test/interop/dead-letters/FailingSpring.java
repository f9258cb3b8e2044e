package failing;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.util.backoff.FixedBackOff;

/** Turns every record into a dead letter, directly or through a retry topic. The argument names the brokers. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableScheduling
public class FailingSpring {
  public static void main(String[] args) throws Exception {
    Map<String, Object> settings = new HashMap<>();
    settings.put("logging.level.root", "off");
    settings.put("logging.level.org.springframework.boot", "error");
    settings.put("spring.main.banner-mode", "off");
    settings.put("spring.kafka.bootstrap-servers", args[0]);
    settings.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    settings.put("spring.kafka.consumer.value-deserializer", ByteArrayDeserializer.class.getName());
    settings.put("spring.kafka.producer.value-serializer", ByteArraySerializer.class.getName());
    var application = new SpringApplication(FailingSpring.class);
    application.setDefaultProperties(settings);
    application.run();
    System.in.readAllBytes();
    System.exit(0);
  }

  @Bean
  static DefaultErrorHandler errorHandler(KafkaTemplate<?, ?> template) {
    return new DefaultErrorHandler(new DeadLetterPublishingRecoverer(template), new FixedBackOff(0, 0));
  }

  @KafkaListener(topics = "spring", groupId = "billing")
  void bill(ConsumerRecord<String, byte[]> order) {
    throw new IllegalStateException("No customer " + order.key());
  }

  @RetryableTopic(attempts = "2", backOff = @BackOff(delay = 10), numPartitions = "2", autoStartDltHandler = "false")
  @KafkaListener(topics = "retried", groupId = "shipping")
  void ship(ConsumerRecord<String, byte[]> order) {
    throw new IllegalStateException("No customer " + order.key());
  }
}
