package holdfast;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The token issuer of a cluster with OAuth. */
public final class Issuer {
  private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
  private final Remote cluster;

  Issuer(Remote cluster) {
    this.cluster = cluster;
  }

  /** Returns a valid token for a user. */
  public String token(String user) {
    return token(Map.of("user", user));
  }

  /** Returns a token, as in {@code token(Map.of("user", "alice", "problem", "expired-token"))}. */
  public String token(Map<String, ?> options) {
    return cluster.call("token", options).getAsString();
  }

  /** Returns the client properties for a user whose tokens expire after {@code lifetime}. */
  public Map<String, Object> login(String user, Duration lifetime) {
    return clientProperties(cluster, Map.of("user", user, "lifetimeSeconds", lifetime.toSeconds()));
  }

  /** Signs later tokens with a new key. With {@code retire}, the earlier keys are no longer published. */
  public void rotateKey(boolean retire) {
    cluster.call("rotateIssuerKey", Map.of("retire", retire));
  }

  /** Makes the issuer close all connections. */
  public Fault down() {
    return new Fault(cluster.open("fault", Map.of("type", "issuer-down")));
  }

  /** Delays the issuer's responses. */
  public Fault slow(Duration delay) {
    return new Fault(cluster.open("fault", Map.of("type", "slow-issuer", "ms", delay.toMillis())));
  }

  /** Returns the properties of a login. With OAuth, also lets Kafka's clients in this JVM request its tokens. */
  static Map<String, Object> clientProperties(Remote cluster, Map<String, ?> options) {
    JsonObject login = cluster.call("login", options).getAsJsonObject();
    if (login.get("oauth") instanceof JsonObject oauth) {
      allow(Json.text(oauth, "tokenUrl"));
    }
    return Json.with(Json.map(login.get("java")), "bootstrap.servers", Json.text(login, "bootstrapServers"));
  }

  private static synchronized void allow(String url) {
    String allowed = System.getProperty(ALLOWED_URLS, "");
    if (!List.of(allowed.split(",")).contains(url)) {
      System.setProperty(ALLOWED_URLS, allowed.isEmpty() ? url : allowed + "," + url);
    }
  }
}
