package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Two classes that request the same JVM-wide cluster. */
class SharedClusterIT {
  private static final Set<String> SEEN = new HashSet<>();

  @AfterAll
  static void bothHadTheSameCluster() {
    assertThat(SEEN).hasSize(1);
  }

  @Nested
  @Tidemark(scope = Tidemark.Scope.JVM, topics = "orders")
  class One {
    @Test
    void seesTheSharedCluster(@Bootstrap String servers) {
      SEEN.add(servers);
    }
  }

  @Nested
  @Tidemark(scope = Tidemark.Scope.JVM, topics = "orders")
  class Another {
    @Test
    void seesTheSharedCluster(@Bootstrap String servers) {
      SEEN.add(servers);
    }
  }
}
