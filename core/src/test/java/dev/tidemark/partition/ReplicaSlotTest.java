package dev.tidemark.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.request.LocalPartitions;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Walks the table of transitions, and checks what each state shows to requests and jobs. */
class ReplicaSlotTest {
  private static final LogId ID = new LogId("events", 0, LocalPartitions.TOPIC);
  private static final AssignedLog SAME = new AssignedLog(ID, Uuid.ZERO_UUID, LogConfig.defaults());
  private static final AssignedLog RECREATED =
      new AssignedLog(new LogId("events", 0, new Uuid(3, 4)), Uuid.ZERO_UUID, LogConfig.defaults());

  private final LogDirectory logDir;
  private final HostedReplica replica;
  private Partitions partitions;

  ReplicaSlotTest() throws IOException {
    logDir = LogDirectory.load(new VirtualDisk(1).root(), new Uuid(5, 6), "");
    LocalPartitions local = new LocalPartitions();
    replica = local.partitions.replicaOf(local.open(0, 0).log());
  }

  @ParameterizedTest
  @EnumSource
  void onlyTheTransitionsOfTheTableTakeEffect(SlotState from) {
    for (SlotState to : SlotState.values()) {
      reach(from);
      if (from.successors().contains(to)) {
        enter(to);
        assertIn(to);
      } else {
        assertThatIllegalStateException()
            .isThrownBy(() -> enter(to))
            .withMessage("Replica events-0 cannot go from %s to %s", from, to);
        assertIn(from);
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void anAssignedReplicaHasExactlyOneWayToBeDeleted(SlotState state) {
    if (state.isHosted()) {
      assertThat(state.successors())
          .contains(SlotState.CLOSING)
          .doesNotContain(SlotState.DELETING, SlotState.ORPHANED);
    } else if (state.isOffline()) {
      assertThat(state.successors().contains(SlotState.DELETING))
          .isNotEqualTo(state.defersDeletion());
    }
    assertThat(pathsFrom(state)).containsKey(SlotState.FREE);
  }

  @Test
  void theLatestAssignmentWaitsUntilTheNameIsFree() {
    reach(SlotState.ORPHANED);
    ReplicaSlot slot = partitions.slots().of(RECREATED.id());
    slot.setSuccessor(SAME);
    slot.setSuccessor(RECREATED);
    enter(SlotState.DELETING);
    assertThat(partitions.slots().successors()).containsExactly(RECREATED);

    enter(SlotState.FREE);

    assertThat(slot.successor()).isEqualTo(RECREATED);
    assertThat(partitions.slots().successors()).isEmpty();
  }

  @Test
  void anOfflineReplicaDoesNotWaitForItsOwnName() {
    reach(SlotState.CLEARING);
    enter(SlotState.FAILED);
    partitions.slots().of(ID).setSuccessor(SAME);

    assertThat(partitions.slots().successors()).isEmpty();
  }

  @Test
  void aServingReplicaKeepsNoSlotAndAnOutdatedOneIsRejected() {
    reach(SlotState.REOPENING);
    ReplicaSlot outdated = partitions.slots().of(ID);
    enter(SlotState.SERVING);
    assertThat(partitions.slots().of(ID)).isNotSameAs(outdated);
    enter(SlotState.SWITCHING);

    assertThatIllegalStateException().isThrownBy(outdated::transitionToClosing);
    assertIn(SlotState.SWITCHING);
  }

  private void assertIn(SlotState state) {
    ReplicaSlots slots = partitions.slots();
    assertThat(slots.of(ID).state()).isEqualTo(state);
    assertThat(partitions.isCreated("events", 0)).isEqualTo(state.isHosted());
    assertThat(partitions.isOffline(ID)).isEqualTo(state.isOffline());
    assertThat(partitions.isOffline(RECREATED.id())).isFalse();
    assertThat(slots.failedIn(logDir)).hasSize(state.isFailed() ? 1 : 0);
    assertThat(slots.nextDamaged(2)).hasSize(state.isDamaged() ? 1 : 0);
    assertThat(slots.firstClosing() != null).isEqualTo(state == SlotState.CLOSING);
  }

  private void reach(SlotState state) {
    partitions = new Partitions(new MetadataView());
    pathsFrom(SlotState.FREE).get(state).forEach(this::enter);
  }

  private static Map<SlotState, List<SlotState>> pathsFrom(SlotState start) {
    Map<SlotState, List<SlotState>> paths = new EnumMap<>(SlotState.class);
    paths.put(start, List.of());
    ArrayDeque<SlotState> queue = new ArrayDeque<>(List.of(start));
    while (!queue.isEmpty()) {
      SlotState from = queue.remove();
      for (SlotState to : from.successors()) {
        if (paths.putIfAbsent(to, Stream.concat(paths.get(from).stream(), Stream.of(to)).toList())
            == null) {
          queue.add(to);
        }
      }
    }
    return paths;
  }

  private void enter(SlotState next) {
    ReplicaSlot slot = partitions.slots().of(ID);
    ReplicaSlot.Failure failure = new ReplicaSlot.Failure(logDir, true, 0, 0);
    switch (next) {
      case FREE -> slot.transitionToFree();
      case CLEARING -> slot.transitionToClearing(SAME);
      case OPENING -> slot.transitionToOpening();
      case SERVING -> slot.transitionToServing(replica);
      case SWITCHING -> slot.transitionToSwitching();
      case READ_ONLY -> slot.transitionToReadOnly(failure);
      case FAILING -> slot.transitionToFailing();
      case FAILED -> slot.transitionToFailed(failure);
      case REOPENING -> slot.transitionToReopening();
      case DAMAGED -> slot.transitionToDamaged(new ReplicaSlot.Damage(false, false, 0));
      case PATCHING -> slot.transitionToPatching();
      case MEASURING -> slot.transitionToMeasuring();
      case REPLACING -> slot.transitionToReplacing(new ReplicaSlot.Damage(false, false, 0));
      case UNAVAILABLE -> slot.transitionToUnavailable();
      case CLOSING -> slot.transitionToClosing();
      case ORPHANED -> slot.transitionToOrphaned();
      case DELETING -> slot.transitionToDeleting();
    }
  }
}
