package holdfast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ControlProcessTest {
  @Test
  void alpineIsNotTakenForLinuxWithGlibc(@TempDir Path folder) throws IOException {
    Path maps = folder.resolve("maps");
    assertEquals("darwin-arm64", Installation.platform("Mac OS X", "aarch64", maps));
    assertEquals("linux-x64", Installation.platform("Linux", "amd64", Files.writeString(maps, "/usr/lib/libc.so.6")));
    assertEquals("musl-x64", Installation.platform("Linux", "amd64", Files.writeString(maps, "/lib/ld-musl-x86_64.so.1")));
  }

  @Test
  void exampleExchangesGetTheirResponses() throws IOException {
    try (var process = new ControlProcess(Installation.controlCommand())) {
      for (var each : JsonParser.parseString(Files.readString(Path.of("../exchanges.json"))).getAsJsonArray()) {
        JsonObject exchange = each.getAsJsonObject();
        try {
          JsonElement result = process.call(Json.text(exchange, "method"), exchange.get("params"));
          assertTrue(contains(result, exchange.get("result")), exchange + ": " + result);
        } catch (HoldfastException error) {
          assertEquals(Json.text(exchange, "error"), error.code(), exchange + ": " + error);
        }
      }
    }
  }

  @Test
  void largeRecordsKeepTheirPartitionAndTimestamp() {
    try (Cluster cluster = Cluster.start(Options.defaults().brokers(1).topics("t:2"))) {
      assertEquals(List.of(), cluster.produce("t", List.of(), Map.of()));
      String value = "\n#1\né".repeat(50_000);
      Instant now = Instant.ofEpochMilli(System.currentTimeMillis());
      NewRecord large = NewRecord.of(value).partition(1).timestamp(now).header("é", "a").key("");
      assertEquals(
          List.of(new Position(1, 0), new Position(0, 0), new Position(1, 1)),
          cluster.produce("t", large, NewRecord.tombstone(), large));
      TopicRecord last = cluster.records("t").get(2);
      assertEquals(List.of("", value, now), List.of(last.keyText(), last.text(), last.timestamp()));
      assertEquals(List.of(new Header("é", new byte[] {'a'})), last.headerList());
      for (NewRecord invalid : List.of(large.partition(-1), large.timestamp(Instant.ofEpochMilli(-1)))) {
        assertEquals("INVALID_ARGUMENT", assertThrows(HoldfastException.class, () -> cluster.produce("t", invalid)).code());
      }
    }
  }

  @Test
  void callsFailWhenTheChildDies() {
    try (Cluster cluster = Cluster.start(Options.defaults().brokers(1).topics("t"))) {
      cluster.produce("t", "a");
      Predicate<TopicRecord> kill = record -> !cluster.remote.process().child.toHandle().destroyForcibly();
      var error = assertThrows(HoldfastException.class, () -> cluster.waitForRecord("t", kill, Duration.ofHours(1)));
      assertEquals("EXITED", error.code());
      assertEquals("EXITED", assertThrows(HoldfastException.class, cluster::now).code());
    }
  }

  @Test
  void theErrorHasTheLastLogLines() {
    try (var process = new ControlProcess(List.of(Installation.controlCommand().get(0), "--no-such-option"))) {
      String message = assertThrows(HoldfastException.class, () -> process.call("start", Map.of())).getMessage();
      assertTrue(message.contains("--no-such-option"), message);
    }
  }

  private static boolean contains(JsonElement actual, JsonElement expected) {
    if (expected instanceof JsonObject wanted && actual instanceof JsonObject fields) {
      return wanted.keySet().stream().allMatch(name -> fields.has(name) && contains(fields.get(name), wanted.get(name)));
    }
    if (expected == null || !expected.isJsonArray()) return actual.equals(expected);
    var items = actual.getAsJsonArray();
    var wanted = expected.getAsJsonArray();
    return items.size() == wanted.size()
        && IntStream.range(0, items.size()).allMatch(at -> contains(items.get(at), wanted.get(at)));
  }
}
