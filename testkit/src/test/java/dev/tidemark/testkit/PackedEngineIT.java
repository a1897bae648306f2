package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/** What the build has changed in the engine's classes. */
class PackedEngineIT {
  private final ClassLoader engine = EngineLoader.engine().getClass().getClassLoader();

  @Test
  void theTableOfApisHasTheSchemasOfEachMessageWithoutItsClass() throws Exception {
    Class<?> table = engine.loadClass("org.apache.kafka.common.message.ApiMessageType");
    for (Object api : table.getEnumConstants()) {
      for (String kind : List.of("Request", "Response")) {
        Object told = table.getMethod(kind.toLowerCase(Locale.ROOT) + "Schemas").invoke(api);
        if (((Object[]) told).length == 0) {
          continue; // an API that Kafka has retired
        }
        Object own =
            table.getMethod("new" + kind).invoke(api).getClass().getField("SCHEMAS").get(null);
        assertThat(told).isNotSameAs(own);
        assertThat(text(told)).isEqualTo(text(own));
      }
    }
  }

  /** Tagged fields are printed with their identity, which a copy does not share. */
  private static String text(Object schemas) {
    return Arrays.toString((Object[]) schemas).replaceAll("@\\p{XDigit}+", "");
  }
}
