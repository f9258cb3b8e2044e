package holdfast;

import com.google.gson.JsonElement;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/**
 * A request that its broker has received but not handled. Only the first decision counts, and takes
 * effect once the earlier requests on the same connection are decided.
 */
public final class HeldRequest {
  private final Remote remote;

  HeldRequest(Remote remote) {
    this.remote = remote;
  }

  /** Returns Kafka's name for the API, such as "Produce". */
  public String api() {
    return remote.text("api");
  }

  /** Returns the version of the API. */
  public int version() {
    return field("version").getAsInt();
  }

  /** Returns the id of the broker that received the request. */
  public int broker() {
    return field("broker").getAsInt();
  }

  /** Returns the number of the client's connection, which is unique in the cluster. */
  public long connection() {
    return field("connection").getAsLong();
  }

  /** Returns the client id. */
  public String clientId() {
    return remote.text("clientId");
  }

  /** Returns the group id, or null if the API has none. */
  public String group() {
    return remote.text("group");
  }

  /** Returns the member id, or null if the API has none or the client has not joined yet. */
  public String memberId() {
    return remote.text("memberId");
  }

  /** Returns the transactional id, or null outside transactions. */
  public String transactionalId() {
    return remote.text("transactionalId");
  }

  /** Returns the acks of a Produce request, where -1 means all, or null for other APIs. */
  public Integer acks() {
    return Json.GSON.fromJson(field("acks"), Integer.class);
  }

  /** Returns the partitions that the request names. */
  public List<RequestedPartition> partitions() {
    return List.of(Json.GSON.fromJson(field("partitions"), RequestedPartition[].class));
  }

  /** Returns the records of a Produce request. Their offset is -1, because they are not appended yet. */
  public List<TopicRecord> records() {
    return PackedRecords.unpack(Base64.getDecoder().decode(field("records").getAsString()));
  }

  /** Returns "held", "released", "failed" or "dropped". A request is also dropped if its connection closes. */
  public String state() {
    return remote.call("state").getAsString();
  }

  /** Lets the broker handle the request. */
  public void release() {
    remote.call("release");
  }

  /** Responds with one of Kafka's errors instead. If the hold has a topic, only that topic's part fails. */
  public void fail(String error) {
    remote.call("fail", Map.of("error", error));
  }

  /** Closes the client's connection without handling the request or those behind it. */
  public void drop() {
    remote.call("drop");
  }

  @Override
  public String toString() {
    return "HeldRequest[%s from \"%s\" to broker %s]".formatted(api(), clientId(), broker());
  }

  private JsonElement field(String name) {
    return remote.fields().getAsJsonObject().get(name);
  }
}
