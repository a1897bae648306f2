package dev.tidemark.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.virtual.VirtualClock;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData;
import org.junit.jupiter.api.Test;

class ReportedAddressesTest {
  private final VirtualClock clock = new VirtualClock(0);
  private final ReportedAddresses reported = new ReportedAddresses(clock);

  @Test
  void namesAndAddressesOfBothFamiliesSurviveTheMessage() {
    List<QuorumAddress> addresses =
        List.of(
            new QuorumAddress("c0ffee.a_b-c", 9093),
            new QuorumAddress("10.0.0.1", 1),
            new QuorumAddress("fd00::1", 65_535));
    FetchResponseData message = new FetchResponseData();
    ReportedAddresses.put(message, addresses);

    assertThat(ReportedAddresses.in(message)).isEqualTo(addresses);
  }

  @Test
  void linesThatAreNoAddressAreSkipped() {
    FetchResponseData message = new FetchResponseData();
    PrivateField.MOVED_VOTERS.put(message, "a\n:1\nb:0\nc:65536\nd e:1\n\nf:1".getBytes(UTF_8));

    assertThat(ReportedAddresses.in(message)).containsExactly(new QuorumAddress("f", 1));
  }

  @Test
  void theNamesOfPastContainersGiveWayAndExpire() {
    QuorumAddress repeated = new QuorumAddress("running", 9093);
    for (int i = 0; i < 2 * ReportedAddresses.MAX_ADDRESSES; i++) {
      reported.add(repeated);
      reported.add(new QuorumAddress("past" + i, 9093));
    }
    assertThat(reported.recent()).hasSize(ReportedAddresses.MAX_ADDRESSES).contains(repeated);

    clock.advanceMs(ReportedAddresses.EXPIRY_MS);
    reported.add(repeated);
    clock.advanceMs(1);
    assertThat(reported.recent()).containsExactly(repeated);
  }
}
