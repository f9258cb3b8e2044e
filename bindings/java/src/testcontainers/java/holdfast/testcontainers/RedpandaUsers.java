package holdfast.testcontainers;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import holdfast.Cluster;
import holdfast.HoldfastException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The route of Redpanda's admin API with which tests create their users. */
final class RedpandaUsers {
  private static final String ROUTE = "POST /v1/security/users";
  private static final int MAX_BODY_BYTES = 65_536;
  private static final Gson GSON = new Gson();

  private final Cluster cluster;
  private final HttpServer server;

  RedpandaUsers(Cluster cluster) {
    this.cluster = cluster;
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
    server.createContext("/", this::handle);
    // The server's thread is a daemon, and so lets the JVM end, only if a daemon starts it.
    CompletableFuture.runAsync(server::start, start -> {
      var thread = new Thread(start);
      thread.setDaemon(true);
      thread.start();
    }).join();
  }

  int port() {
    return server.getAddress().getPort();
  }

  void close() {
    server.stop(0);
  }

  private void handle(HttpExchange exchange) throws IOException {
    if (!ROUTE.equals(exchange.getRequestMethod() + " " + exchange.getRequestURI().getPath())) {
      respond(exchange, 404, "Of Redpanda's admin API, Holdfast has only " + ROUTE + ".");
      return;
    }
    try {
      Map<?, ?> user = GSON.fromJson(new String(exchange.getRequestBody().readNBytes(MAX_BODY_BYTES), UTF_8), Map.class);
      if (user != null && user.get("username") instanceof String name && user.get("password") instanceof String password) {
        cluster.createUser(name, password);
        respond(exchange, 200, "Created.");
      } else {
        respond(exchange, 400, "The body must have a username and a password.");
      }
    } catch (JsonParseException | HoldfastException error) {
      respond(exchange, 400, error.getMessage());
    }
  }

  private static void respond(HttpExchange exchange, int code, String message) throws IOException {
    byte[] body = GSON.toJson(Map.of("code", code, "message", message)).getBytes(UTF_8);
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    exchange.sendResponseHeaders(code, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }
}
