package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.ReturningDisks.Story;
import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each seed draws the node, how it stops, and whether the active controller fails meanwhile. */
class ReturningDisksTest {
  static LongStream seeds() {
    return LongStream.rangeClosed(1, 4L * Integer.getInteger("tidemark.rounds", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aCloneDisplacesNobodyAndStaysOut(long seed) throws IOException {
    assertThat(new ReturningDisks(seed, null).run(Story.CLONE)).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aDiskRejoinsAtAnotherAddress(long seed) throws IOException {
    assertThat(new ReturningDisks(seed, null).run(Story.MOVE)).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aReplacedDiskStaysOut(long seed) throws IOException {
    assertThat(new ReturningDisks(seed, null).run(Story.REPLACEMENT)).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aReadmittedDiskStartsAlthoughItFetchesItsReplacementFirst(long seed) throws IOException {
    assertThat(new ReturningDisks(seed, null).runLateReadmission()).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aMovedReplicaIsDeletedUnlessItHasRecordsOfItsOwn(long seed) throws IOException {
    assertThat(new ReturningDisks(seed, null).run(Story.MOVED_REPLICAS)).isEmpty();
  }
}
