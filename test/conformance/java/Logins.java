import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.security.auth.login.Configuration;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.network.ConnectionMode;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.ssl.SslFactory;

/**
 * Lets Apache Kafka's classes judge security settings. Each request is a line with columns separated by tabs:
 *
 *   handshake JSON JSON      for a server's and a client's properties: "admitted", "refused" or "invalid"
 *   jaas FILE LISTENER USER  the user's PLAIN password on that listener: "=" and the password, "none" or "invalid"
 *   resolve JSON NAME        the property's value after config providers
 */
public class Logins {
  private static final ObjectMapper JSON = new ObjectMapper();

  public static void main(String[] args) throws Exception {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    System.setOut(System.err);
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] columns = line.split("\t");
      try {
        out.println(switch (columns[0]) {
          case "handshake" -> handshake(parse(columns[1]), parse(columns[2]));
          case "jaas" -> password(columns[1], columns[2], columns[3]);
          default -> new AbstractConfig(new ConfigDef(), parse(columns[1])).originals().get(columns[2]);
        });
      } catch (SSLException error) {
        out.println("refused\t" + error.getMessage());
      } catch (RuntimeException error) {
        out.println("invalid\t" + String.valueOf(error.getMessage()).replace('\n', ' '));
      }
    }
  }

  private static Map<String, String> parse(String json) throws Exception {
    return JSON.readValue(json, new TypeReference<Map<String, String>>() {});
  }

  private static String password(String file, String listener, String user) {
    System.setProperty("java.security.auth.login.config", file);
    Configuration.setConfiguration(null);
    JaasContext context = JaasContext.loadServerContext(new ListenerName(listener), "PLAIN", Map.of());
    String found =
        JaasContext.configEntryOption(context.configurationEntries(), "user_" + user, PlainLoginModule.class.getName());
    return found == null ? "none" : "=" + found;
  }

  private static SSLEngine engine(ConnectionMode mode, Map<String, String> properties) {
    Map<String, Object> values = new HashMap<>(new AbstractConfig(new ConfigDef().withClientSslSupport(), properties).values());
    values.put("ssl.client.auth", properties.get("ssl.client.auth"));
    SslFactory factory = new SslFactory(mode);
    factory.configure(values);
    return factory.createSslEngine("localhost", 9093);
  }

  private static String handshake(Map<String, String> ofServer, Map<String, String> ofClient) throws SSLException {
    SSLEngine server = engine(ConnectionMode.SERVER, ofServer);
    SSLEngine client = engine(ConnectionMode.CLIENT, ofClient);
    ByteBuffer toServer = ByteBuffer.allocate(1 << 17);
    ByteBuffer toClient = ByteBuffer.allocate(1 << 17);
    client.beginHandshake();
    server.beginHandshake();
    for (int step = 0; step < 50; step++) {
      advance(client, toClient, toServer);
      advance(server, toServer, toClient);
    }
    return server.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING ? "admitted" : "refused";
  }

  private static void advance(SSLEngine engine, ByteBuffer received, ByteBuffer sent) throws SSLException {
    engine.wrap(ByteBuffer.allocate(0), sent);
    engine.unwrap(received.flip(), ByteBuffer.allocate(1 << 16));
    received.compact();
    for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) task.run();
  }
}
