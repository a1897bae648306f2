package dev.tidemark.sim;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A member fetches, acknowledges, stalls and crashes at random, while a few records always fail. So
 * the small window is folded around locks, releases and the gaps of a loaded state.
 */
class FoldedWindowTest extends ShareGroupFixture {
  private static final int RECORDS = 1_500;
  private static final int MAX_STEPS = 20_000;

  private record Held(long first, long last) {}

  private final Set<Long> poison = new TreeSet<>();
  private final Set<Long> accepted = new TreeSet<>();
  private final List<Held> held = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void eachRecordIsAcceptedOnce(long seed) throws IOException {
    Random random = new Random(seed);
    start(1, Map.of());
    configure("share.partition.max.record.locks", 100);
    configure("share.record.lock.duration.ms", 1_000);
    configure("share.delivery.count.limit", 2 + random.nextInt(3));
    for (int left = RECORDS, count; left > 0; left -= count) {
      count = Math.min(left, 1 + random.nextInt(80));
      produce(count);
    }
    poison.add(random.nextLong(50));
    random.longs(5, 0, RECORDS).forEach(poison::add);
    ShareClient member =
        member("a")
            .with(request ->
                request
                    .setMaxWaitMs(100)
                    .setMaxRecords(1 + random.nextInt(60))
                    .setBatchSize(1 + random.nextInt(60))
                    .setShareAcquireMode((byte) random.nextInt(2)));

    workUntil(RECORDS - poison.size(), member, random);
    assertThat(member.progress(1).get(1)).as("the lag").isEqualTo(poison.size());
    poison.clear();
    workUntil(RECORDS, member, random);
    assertThat(member.progress(1).get(1)).as("the lag").isZero();
  }

  private void workUntil(int count, ShareClient member, Random random) {
    for (int step = 0; accepted.size() < count; step++) {
      assertThat(step).as("steps, with %d accepted", accepted.size()).isLessThan(MAX_STEPS);
      int choice = random.nextInt(200);
      if (choice == 0) {
        restart();
      }
      if (choice <= 1) {
        member.crash();
        held.clear();
      } else if (choice <= 3) {
        cluster.runForMs(random.nextInt(1_500));
      } else if (choice < 50 || held.isEmpty()) {
        fetch(member);
      } else {
        acknowledgePart(member, held.remove(random.nextInt(held.size())), random);
      }
    }
  }

  private void fetch(ShareClient member) {
    member.fetch(1);
    for (var partition : member.partitions()) {
      for (var range : partition.acquiredRecords()) {
        for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
          assertThat(accepted.contains(offset)).as("%d is delivered again", offset).isFalse();
        }
        held.add(new Held(range.firstOffset(), range.lastOffset()));
      }
    }
  }

  private void acknowledgePart(ShareClient member, Held range, Random random) {
    long wanted = random.nextBoolean() ? range.last : random.nextLong(range.first, range.last + 1);
    long last = range.first;
    while (last < wanted && !poison.contains(last) && !poison.contains(last + 1)) {
      last++;
    }
    if (last < range.last) {
      held.add(new Held(last + 1, range.last));
    }
    boolean accepts = !poison.contains(last) && random.nextInt(5) > 0;
    Errors result = member.acknowledge(1, range.first, last, accepts ? ACCEPT : RELEASE);
    assertThat(result).isIn(Errors.NONE, Errors.INVALID_RECORD_STATE); // the lock may have expired
    for (long offset = range.first; accepts && result == Errors.NONE && offset <= last; offset++) {
      accepted.add(offset);
    }
  }
}
