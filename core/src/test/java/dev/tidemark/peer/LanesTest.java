package dev.tidemark.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LanesTest {
  private record Item(int owner, int key) {}

  private final Lanes<Item> lanes =
      new Lanes<>(
          new BrokerQueues.Batching<>() {
            @Override
            public Object owner(Item item) {
              return item.owner;
            }

            @Override
            public Object key(Item item) {
              return item;
            }
          });

  private List<Lanes.Batch<Item>> startAll() {
    return Stream.generate(lanes::poll).takeWhile(Objects::nonNull).toList();
  }

  @Test
  void aKeyChangesItsLaneOnlyOnceItsEarlierItemsAreFinished() {
    Item item = new Item(0, 0);
    lanes.add(List.of(1, 2), item);
    lanes.add(List.of(1), item);
    for (int i = 0; i < 2; i++) {
      var started = startAll();
      assertThat(started).containsExactly(new Lanes.Batch<>(List.of(1, 2), 0, List.of(item)));
      lanes.finish(started.get(0));
    }

    lanes.add(List.of(1), item);

    assertThat(startAll()).map(Lanes.Batch::isr).containsExactly(List.of(1));
  }

  @Test
  void busyLanesLeaveHalfOfTheRequestsToOthers() {
    IntStream.range(0, 100).forEach(i -> lanes.add(List.of(0), new Item(i, 0)));
    assertThat(startAll()).hasSize(Lanes.MAX_IN_FLIGHT_PER_LANE);
    IntStream.range(0, 100).forEach(i -> lanes.add(List.of(1 + i % 4), new Item(i, 1)));
    assertThat(startAll()).map(batch -> batch.isr().get(0)).containsExactly(1, 2, 3, 4, 1, 2, 3, 4);

    IntStream.range(0, 100).forEach(i -> lanes.add(List.of(5 + i), new Item(i, 2)));

    assertThat(startAll()).hasSize(Lanes.MAX_IN_FLIGHT / 2);
  }

  @Test
  void aTimeoutDrainsOnlyItsOwnLane() {
    lanes.add(List.of(1), new Item(0, 0));
    var overdue = startAll().get(0);
    lanes.add(List.of(1), new Item(0, 1));
    lanes.add(List.of(2), new Item(0, 2));

    assertThat(lanes.drainBehind(overdue)).containsExactly(new Item(0, 1));

    lanes.add(List.of(2), new Item(0, 1));
    assertThat(startAll())
        .map(Lanes.Batch::items)
        .containsExactly(List.of(new Item(0, 2), new Item(0, 1)));
  }
}
