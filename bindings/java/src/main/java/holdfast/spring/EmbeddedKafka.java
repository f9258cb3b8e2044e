package holdfast.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.core.annotation.AliasFor;

/**
 * Replaces Spring Kafka's annotation of this name, with the same attributes, defaults, bean and system properties.
 * Broker ids start at 0, and nothing is reset between tests. Tests can also get the {@link holdfast.Cluster}.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(EmbeddedKafkaCondition.class)
public @interface EmbeddedKafka {
  /** Number of brokers. */
  @AliasFor("count")
  int value() default 1;

  /** Number of brokers. */
  @AliasFor("value")
  int count() default 1;

  /** Topics to create, with a replica on each broker. */
  String[] topics() default {};

  /** Number of partitions of each topic. */
  int partitions() default 2;

  /** One port for each broker. Default: the port of the config "listeners", or free ports. */
  int[] ports() default {0};

  /** Broker configs, such as "log.retention.hours=1". */
  String[] brokerProperties() default {};

  /** Resource with further broker configs, such as "classpath:broker.properties". */
  String brokerPropertiesLocation() default "";

  /** System property that gets the brokers' addresses, besides {@code spring.embedded.kafka.brokers}. */
  String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

  /** If true, free ports are used when the chosen ones are taken, as always where KRaft is Spring's default. */
  boolean kraft() default false;

  /** Has no effect. */
  boolean controlledShutdown() default false;

  /** Has no effect. */
  int adminTimeout() default 10;

  /** Has no effect. */
  int zookeeperPort() default 0;

  /** Has no effect. */
  int zkConnectionTimeout() default 0;

  /** Has no effect. */
  int zkSessionTimeout() default 0;
}
