package holdfast;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonSyntaxException;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ValuesTest {
  record Order(Instant at, OffsetDateTime local, Map<LocalDate, Duration> slots, ZoneId zone, Instant paid) {}

  record Ids(long id, Long parent, Map<Long, Object> others) {}

  @HoldfastTest(seedFile = "classpath:/missing.json")
  interface MissingSeed {}

  private static TopicRecord recordWith(String value) {
    Map<String, byte[]> headers = Map.of("h", new byte[] {-1});
    return new TopicRecord("t", 0, 7, Instant.EPOCH, null, value.getBytes(UTF_8), headers, null, null);
  }

  @Test
  void timesAreIsoStringsInJson() {
    var slots = Map.of(LocalDate.EPOCH, Duration.ofHours(1));
    var order = new Order(Instant.EPOCH, Instant.EPOCH.atOffset(ZoneOffset.UTC), slots, ZoneId.of("Asia/Tokyo"), null);
    String json = "{'at':'1970-01-01T00:00:00Z','local':'1970-01-01T00:00:00Z','slots':{'1970-01-01':'PT1H'},"
        + "'zone':'Asia/Tokyo','paid':null}";
    assertEquals(json.replace('\'', '"'), new String(NewRecord.json(order).value, UTF_8));
    assertEquals(order, recordWith(json.replace('\'', '"')).json(Order.class));
    var error = assertThrows(JsonSyntaxException.class, () -> recordWith("{\"at\":5}").json(Order.class));
    assertEquals("$.at is 5, but must be an ISO 8601 string for the type Instant.", error.getMessage());
  }

  @Test
  void integersInJsonAreExactOrRejected() {
    String json = "{\"id\":9223372036854775807,\"parent\":null,\"others\":{\"1\":[18446744073709551615,7,1.5]}}";
    var ids = new Ids(Long.MAX_VALUE, null, Map.of(1L, List.of(new BigInteger("18446744073709551615"), 7L, 1.5)));
    assertEquals(ids, recordWith(json).json(Ids.class));
    assertEquals(json, new String(NewRecord.json(ids).value, UTF_8));
    for (String id : List.of("9007199254740993.0", "\"9007199254740993\"")) {
      assertEquals(9007199254740993L, recordWith(id).json(Long.class));
    }
    var tooLarge = recordWith("{\"id\":9223372036854775808}");
    assertEquals(
        "$.id is 9223372036854775808, but must be an integer that fits into a long.",
        assertThrows(JsonSyntaxException.class, () -> tooLarge.json(Ids.class)).getMessage());
  }

  @Test
  void recordsAreComparedAndShownByTheirContents() {
    assertEquals(recordWith("é"), recordWith("é"));
    assertEquals(recordWith("é").hashCode(), recordWith("é").hashCode());
    assertNotEquals(recordWith("é"), recordWith("e"));
    assertEquals(
        "TopicRecord[t-0@7, timestamp=1970-01-01T00:00:00Z, key=null, value=\"é\", headers={h=0xff}]",
        recordWith("é").toString());
  }

  @Test
  void repeatedTopicsAndPropertiesAddUp() {
    Options first = Options.defaults().topics("a", "b").properties(Map.of("x", "1", "y", "1"));
    assertEquals(
        Map.of("topics", List.of("a", "b:2", "c"), "properties", Map.of("x", "1", "y", "2")),
        first.topics("b:2", "c").properties(Map.of("y", "2")).fields);
  }

  @Test
  void aMissingResourceIsNamed() {
    HoldfastTest test = MissingSeed.class.getAnnotation(HoldfastTest.class);
    assertEquals(
        "seedFile is \"classpath:/missing.json\", but the class path has no such resource.",
        assertThrows(HoldfastException.class, () -> Options.of(test, text -> text)).getMessage());
  }
}
