package dev.tidemark.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class LegacyErrorsTest {
  @Test
  void fetchReportsStorageErrorsFromVersionSix() {
    short storage = Errors.KAFKA_STORAGE_ERROR.code();
    assertThat(LegacyErrors.forFetch(storage, (short) 5))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
    assertThat(LegacyErrors.forFetch(storage, (short) 6)).isEqualTo(storage);
    assertThat(LegacyErrors.forFetch(Errors.NONE.code(), (short) 5)).isZero();
  }

  @Test
  void metadataReportsAMissingListenerFromVersionSix() {
    assertThat(LegacyErrors.listenerNotFound((short) 5)).isEqualTo(Errors.LEADER_NOT_AVAILABLE);
    assertThat(LegacyErrors.listenerNotFound((short) 6)).isEqualTo(Errors.LISTENER_NOT_FOUND);
  }
}
