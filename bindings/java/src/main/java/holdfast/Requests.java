package holdfast;

import java.util.List;
import java.util.Map;

/** Selects the requests that a fault or a hold affects. Each method returns a changed copy. */
public final class Requests {
  final Map<String, Object> fields;

  private Requests(Map<String, Object> fields) {
    this.fields = fields;
  }

  /** Selects all requests of these APIs, such as "Produce". */
  public static Requests of(String... apis) {
    return new Requests(Map.of("api", List.of(apis)));
  }

  /** Limits the selection to one topic. */
  public Requests topic(String name) {
    return with("topic", name);
  }

  /** Limits the selection to one client. */
  public Requests clientId(String id) {
    return with("clientId", id);
  }

  /** Limits the selection to one broker. */
  public Requests broker(int id) {
    return with("broker", id);
  }

  /** Limits the number of affected requests: for a fault per broker and API, for a hold in total. */
  public Requests times(int count) {
    return with("times", count);
  }

  private Requests with(String name, Object value) {
    return new Requests(Json.with(fields, name, value));
  }
}
