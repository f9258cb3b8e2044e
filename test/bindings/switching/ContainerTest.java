package switched;

import static org.junit.jupiter.api.Assertions.*;

import holdfast.testcontainers.*;
import java.net.URI;
import java.net.http.*;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.function.Executable;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.testcontainers.lifecycle.TestcontainersLifecycleApplicationContextInitializer;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.context.annotation.*;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.testcontainers.containers.Network;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.junit.jupiter.*;

@SpringBootTest(properties = "spring.kafka.producer.value-serializer=org.apache.kafka.common.serialization.StringSerializer")
@Testcontainers
@DirtiesContext
class ContainerTest {
  @Container @ServiceConnection
  static KafkaContainer kafka = new KafkaContainer("apache/kafka:4.0.0").withEnv("KAFKA_NUM_PARTITIONS", "5");

  @Configuration
  @EnableAutoConfiguration
  static class Shop {}

  @EnableAutoConfiguration
  static class WithBean {
    @Bean
    @ServiceConnection
    ConfluentKafkaContainer kafka() {
      return new ConfluentKafkaContainer("confluentinc/cp-kafka:7.8.0");
    }
  }

  @Test
  void aFieldIsTheServiceConnection(@Autowired KafkaTemplate<Object, Object> template) throws Exception {
    template.send("orders", 4, null, "tea").get();
    assertEquals("tea", kafka.cluster().waitForRecord("orders").text());
    assertEquals(kafka.cluster().broker(1).address(), kafka.getHost() + ":" + kafka.getMappedPort(9092));
  }

  @Test
  void aBeanIsTheServiceConnection() {
    new ApplicationContextRunner()
        .withInitializer(new TestcontainersLifecycleApplicationContextInitializer())
        .withUserConfiguration(WithBean.class)
        .run(context -> assertEquals(
            List.of(context.getBean(ConfluentKafkaContainer.class).getBootstrapServers()),
            context.getBean(KafkaTemplate.class).getProducerFactory().getConfigurationProperties().get("bootstrap.servers")));
  }

  private static void logIn(String address, String mechanism, String password) throws Exception {
    String module = mechanism.equals("PLAIN") ? "plain.Plain" : "scram.Scram";
    String jaas = "org.apache.kafka.common.security.%sLoginModule required username=shop password=%s;".formatted(module, password);
    try (Admin admin = Admin.create(Map.of(
        "bootstrap.servers", address, "security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", mechanism, "sasl.jaas.config", jaas))) {
      admin.listTopics().names().get();
    }
  }

  @Test
  void aCopiedJaasFileHasTheLogins() throws Exception {
    String jaas = "KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_shop=example; };";
    try (var secured = new KafkaContainer("confluentinc/cp-kafka:7.8.0")
        .withEnv("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "PLAINTEXT:SASL_PLAINTEXT,BROKER:PLAINTEXT")
        .withEnv("KAFKA_SASL_ENABLED_MECHANISMS", "PLAIN")
        .withEnv("KAFKA_OPTS", "-Djava.security.auth.login.config=/etc/jaas.conf")
        .withCopyToContainer(Transferable.of(jaas), "/etc/jaas.conf")) {
      secured.start();
      logIn(secured.getBootstrapServers(), "PLAIN", "example");
      assertThrows(ExecutionException.class, () -> logIn(secured.getBootstrapServers(), "PLAIN", "other"));
    }
  }

  private static int post(String url, String body) throws Exception {
    var request = HttpRequest.newBuilder(URI.create(url)).header("Content-Type", "application/json").POST(HttpRequest.BodyPublishers.ofString(body));
    return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode();
  }

  @Test
  void redpandaHasUsersAndARegistryJoinsItsNetwork() throws Exception {
    try (Network network = Network.newNetwork();
        var redpanda = new RedpandaContainer("redpandadata/redpanda:v24.1.2").enableSasl().enableAuthorization().withSuperuser("shop").withNetwork(network);
        var registry = new GenericContainer<>("confluentinc/cp-schema-registry:7.8.0").withNetwork(network).withExposedPorts(8081).dependsOn(redpanda)) {
      registry.start();
      assertEquals(200, post(redpanda.getAdminAddress() + "/v1/security/users", "{\"username\":\"shop\",\"password\":\"example\"}"));
      logIn(redpanda.getBootstrapServers(), "SCRAM-SHA-256", "example");
      String schema = "{\"schema\":\"\\\"string\\\"\"}";
      assertEquals(200, post("http://localhost:" + registry.getMappedPort(8081) + "/subjects/orders/versions", schema));
      assertEquals(200, post(redpanda.getSchemaRegistryAddress() + "/subjects/orders", schema));
    }
  }

  @Test
  void methodsThatNeedAContainerGiveAdvice() {
    List<Executable> calls = List.of(
        () -> kafka.execInContainer("ls"), kafka::getLogs, () -> kafka.copyFileToContainer(Transferable.of(""), "/a"),
        new KafkaContainer().withCommand("own.sh")::start);
    for (Executable call : calls) {
      assertTrue(assertThrows(UnsupportedOperationException.class, call).getMessage().contains("Use cluster()"));
    }
  }
}
