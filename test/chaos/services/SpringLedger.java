package ledger;

import java.util.HashMap;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.messaging.handler.annotation.Payload;
import org.springframework.util.backoff.FixedBackOff;

/** Stores orders in PostgreSQL. The argument selects a variant; test/chaos/frameworks/spring.long.test.ts has the verdicts. */
@SpringBootApplication(proxyBeanMethods = false)
public class SpringLedger {
  private static String variant;
  private final JdbcTemplate database;

  SpringLedger(JdbcTemplate database) {
    this.database = database;
  }

  public static void main(String[] args) {
    variant = args[0];
    Map<String, Object> settings = new HashMap<>();
    settings.put("logging.level.root", "error");
    settings.put("spring.datasource.hikari.maximum-pool-size", 2);
    settings.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    if (variant.startsWith("slow")) settings.put("spring.kafka.consumer.properties.max.poll.interval.ms", 4000);
    if (variant.equals("slow-in-small-polls")) settings.put("spring.kafka.consumer.max-poll-records", 1);
    var application = new SpringApplication(SpringLedger.class);
    application.setDefaultProperties(settings);
    application.run();
  }

  @Bean
  DefaultErrorHandler errorHandler() {
    if (variant.equals("default-error-handler")) return new DefaultErrorHandler();
    var handler = new DefaultErrorHandler(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS));
    handler.addNotRetryableExceptions(NumberFormatException.class);
    return handler;
  }

  @KafkaListener(topics = "orders", groupId = "ledger")
  void store(@Payload(required = false) String order) throws InterruptedException {
    if (order == null) return;
    long id = Long.parseLong(order.replaceAll("\\D", ""));
    if (variant.startsWith("slow")) Thread.sleep(250);
    if (variant.equals("plain-insert")) database.update("insert into invoices values (?)", id);
    else database.update("insert into invoices select ? where not exists (select from invoices where id = ?)", id, id);
  }
}
