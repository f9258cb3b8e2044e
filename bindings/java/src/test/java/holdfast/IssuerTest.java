package holdfast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

@HoldfastTest(brokers = 1, oauth = true)
class IssuerTest {
  @Test
  void clientsMayRequestTokens(Cluster cluster) {
    Issuer issuer = cluster.issuer();
    Map<String, Object> login = issuer.login("admin", Duration.ofSeconds(5));
    assertEquals("OAUTHBEARER", login.get("sasl.mechanism"));
    String allowed = System.getProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls");
    assertTrue(allowed.contains((String) login.get("sasl.oauthbearer.token.endpoint.url")));
    String header = issuer.token("alice").split("\\.")[0];
    issuer.rotateKey(true);
    assertNotEquals(header, issuer.token(Map.of("problem", "expired-token")).split("\\.")[0]);
    issuer.down().heal();
    issuer.slow(Duration.ofSeconds(1)).heal();
  }
}
