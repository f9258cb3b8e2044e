package holdfast;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonSyntaxException;
import com.google.gson.TypeAdapter;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.function.Function;

/** Converts the types of {@code java.time} to and from ISO 8601 strings. Gson has no adapters for them. */
final class JavaTimeAdapters {
  private JavaTimeAdapters() {}

  static GsonBuilder addTo(GsonBuilder gson) {
    add(gson, Instant.class, Instant::parse, Instant::toString);
    add(gson, LocalDate.class, LocalDate::parse, LocalDate::toString);
    // For these types, toString omits seconds that are zero, which many parsers reject.
    add(gson, LocalTime.class, LocalTime::parse, DateTimeFormatter.ISO_LOCAL_TIME::format);
    add(gson, LocalDateTime.class, LocalDateTime::parse, DateTimeFormatter.ISO_LOCAL_DATE_TIME::format);
    add(gson, OffsetTime.class, OffsetTime::parse, DateTimeFormatter.ISO_OFFSET_TIME::format);
    add(gson, OffsetDateTime.class, OffsetDateTime::parse, DateTimeFormatter.ISO_OFFSET_DATE_TIME::format);
    add(gson, ZonedDateTime.class, ZonedDateTime::parse, DateTimeFormatter.ISO_ZONED_DATE_TIME::format);
    add(gson, Duration.class, Duration::parse, Duration::toString);
    add(gson, Period.class, Period::parse, Period::toString);
    add(gson, Year.class, Year::parse, Year::toString);
    add(gson, YearMonth.class, YearMonth::parse, YearMonth::toString);
    add(gson, MonthDay.class, MonthDay::parse, MonthDay::toString);
    add(gson, ZoneId.class, ZoneId::of, ZoneId::getId);
    add(gson, ZoneOffset.class, ZoneOffset::of, ZoneOffset::getId);
    return gson;
  }

  private static <T> void add(GsonBuilder gson, Class<T> type, Function<String, T> parse, Function<T, String> format) {
    var adapter = new TypeAdapter<T>() {
      @Override
      public void write(JsonWriter out, T value) throws IOException {
        out.value(format.apply(value));
      }

      @Override
      public T read(JsonReader in) throws IOException {
        String text = in.nextString();
        try {
          return parse.apply(text);
        } catch (DateTimeException error) {
          String problem = "%s is %s, but must be an ISO 8601 string for the type %s.";
          throw new JsonSyntaxException(problem.formatted(in.getPreviousPath(), text, type.getSimpleName()), error);
        }
      }
    };
    gson.registerTypeHierarchyAdapter(type, adapter.nullSafe());
  }
}
