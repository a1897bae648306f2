package dev.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.annotation.InterfaceAudience;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

class KafkaClientsTest {
  @Test
  void theLibraryUsesOnlyClassesThatKafkaMarksAsPublic() {
    var library =
        new ClassFileImporter()
            .importUrl(Token.class.getProtectionDomain().getCodeSource().getLocation());
    assertThat(
            library.stream()
                .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                .filter(type -> type.getName().startsWith("org.apache."))
                .map(JavaClass::reflect)
                .distinct())
        .isNotEmpty()
        .allMatch(type -> type.getNestHost().isAnnotationPresent(InterfaceAudience.Public.class));
  }

  @Test
  void keysGoToTheSamePartitionAsWithKafkasProducer() {
    Random random = new Random(1);
    for (int length = 0; length < 200; length++) {
      byte[] key = new byte[length];
      random.nextBytes(key);
      assertThat(KeyPartitioner.partition(key, 997))
          .isEqualTo(Utils.toPositive(Utils.murmur2(key)) % 997);
    }
  }

  @Test
  void configsThatWouldBreakALevelAreRejected() {
    Map.of("acks", "0", "group.id", "g", "tidemark.read.wait", "5", "tidemark.read.wait.ms", "-1")
        .forEach((key, value) ->
            assertThatThrownBy(() -> TidemarkClient.connect(Map.of(key, value)))
                .hasMessageContaining(key));
  }
}
