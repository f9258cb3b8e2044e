import com.fasterxml.jackson.databind.ObjectMapper;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Turns a result of the Admin client into JSON, by calling all its getters. An error becomes its class's name. */
final class AdminResults {
  /** Getters whose values differ between runs. The JSON shows only whether they have a value. */
  private static final Pattern VARYING =
      Pattern.compile(
          "(QuorumInfo|ReplicaState)\\.(leaderEpoch|highWatermark|logEndOffset)|\\w+\\.(\\w+Timestamp|transactionStartTimeMs"
              + "|port|totalBytes|usableBytes|finalizedFeaturesEpoch|clusterId|tokenId|hmac\\w*|consumerId|producerId)");

  /** Getters that repeat others, or whose text is no part of the protocol. */
  private static final Pattern SKIPPED = Pattern.compile("hashCode|toString|toFilter|valid|documentation|\\w+AsString");

  private static final ObjectMapper JSON = new ObjectMapper();

  private AdminResults() {}

  static String text(Object result) throws Exception {
    return JSON.writeValueAsString(plain(result));
  }

  private static Object plain(Object value) throws Exception {
    if (value == null || value instanceof Number || value instanceof Boolean || value instanceof String) return value;
    if (value instanceof Throwable error) return error.getClass().getSimpleName();
    if (value instanceof Uuid id) return id.equals(Uuid.ZERO_UUID) ? "zero id" : "id";
    if (value instanceof Enum || value instanceof TopicPartition || value instanceof KafkaPrincipal) return value.toString();
    if (value instanceof Node node) return "node " + node.id() + " on " + node.host() + (node.isFenced() ? ", fenced" : "");
    if (value instanceof byte[] bytes) return bytes.length + " bytes";
    if (value instanceof Optional<?> optional) return plain(optional.orElse(null));
    if (value instanceof OptionalInt optional) return optional.isPresent() ? optional.getAsInt() : null;
    if (value instanceof OptionalLong optional) return optional.isPresent() ? optional.getAsLong() : null;
    if (value instanceof KafkaFuture<?> future) {
      try {
        return plain(future.get());
      } catch (ExecutionException failure) {
        return plain(failure.getCause());
      }
    }
    if (value instanceof Collection<?> items) {
      List<Object> list = new ArrayList<>();
      for (Object item : items) list.add(plain(item));
      list.sort(Comparator.comparing(String::valueOf));
      return list;
    }
    Map<String, Object> fields = new TreeMap<>();
    if (value instanceof Map<?, ?> map) {
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        Object key = entry.getKey();
        fields.put(String.valueOf(key instanceof Uuid ? plain(key) : key), plain(entry.getValue()));
      }
    } else {
      for (Method getter : getters(value.getClass())) fields.put(getter.getName(), read(value, getter));
    }
    return fields;
  }

  private static List<Method> getters(Class<?> type) {
    List<Method> getters =
        Arrays.stream(type.getMethods())
            .filter(method -> method.getParameterCount() == 0 && !Modifier.isStatic(method.getModifiers()))
            .filter(method -> method.getDeclaringClass() != Object.class && !SKIPPED.matcher(method.getName()).matches())
            .toList();
    // Next to a result for each item, `all` adds only the error that happened to arrive first.
    boolean hasItems = getters.stream().anyMatch(method -> method.getReturnType() == Map.class);
    return getters.stream().filter(method -> !(hasItems && method.getName().startsWith("all"))).toList();
  }

  private static Object read(Object owner, Method getter) throws Exception {
    Object value;
    try {
      getter.setAccessible(true);
      value = plain(getter.invoke(owner));
    } catch (InvocationTargetException thrown) {
      return plain(thrown.getCause());
    }
    boolean isUnset = value == null || "".equals(value) || value instanceof Number number && number.longValue() < 0;
    boolean isError = value instanceof String name && name.endsWith("Exception");
    boolean varies = VARYING.matcher(owner.getClass().getSimpleName() + "." + getter.getName()).matches();
    return varies && !isUnset && !isError ? "set" : value;
  }
}
