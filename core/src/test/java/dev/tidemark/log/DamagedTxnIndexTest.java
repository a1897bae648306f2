package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.cleaner.Cleaner;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.replica.HeldBackground;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A transaction index that was removed, shortened or changed while the log was closed is rebuilt.
 */
class DamagedTxnIndexTest {
  private static final String INDEX = "00000000000000000000.txnindex";

  private final LogFixture fixture = new LogFixture();
  private boolean failsReads;

  @ParameterizedTest
  @CsvSource({
    "removed,active",
    "shortened,active",
    "changed,active",
    "removed,rolled",
    "shortened,rolled",
    "changed,rolled",
    "removed,compacted",
    "removed,older release"
  })
  void abortedTransactionsAreStillListed(String damage, String segment) throws Exception {
    fixture.settings = fixture.settings.withCompact(segment.equals("compacted"));
    PartitionLog log = fixture.open();
    for (int producer = 1; producer <= 2; producer++) {
      log.append(
          Batches.keyed(producer, 0, 0, true, 1, "k" + producer, "v"), 1, AppendOrigin.COORDINATOR);
      log.append(Batches.marker(producer, 0, false, 0, 1), 1, AppendOrigin.COORDINATOR);
    }
    if (segment.equals("compacted")) {
      fixture.compact(log);
      for (String name : log.files().takeFilesToDelete()) {
        fixture.dir().delete(name);
      }
    } else if (!segment.equals("active")) {
      log.rolls().roll();
    }
    log.append(Batches.keyed(-1, 0, 0, false, 1, "k", "v"), 1, AppendOrigin.COORDINATOR);
    log.syncs().flushAndWait();
    if (segment.equals("older release")) {
      log.close(true);
      fixture.dir().delete("tidemark-txnindex-00000000000000000000");
      log = fixture.open(new LogOpenOptions(true, 5, 0));
    }
    List<AbortedTxn> expected = log.abortedTransactions(0, 5);
    assertThat(expected).hasSize(2);

    if (segment.equals("active")) {
      log.close(true);
    }
    LogSummary summary = log.files().summary();
    fixture.disk.processKill();
    assertThat(summary.matchesFiles(fixture.dir())).isTrue();
    switch (damage) {
      case "removed" -> fixture.dir().delete(INDEX);
      case "shortened" -> fixture.truncateFile(INDEX, 34);
      default -> fixture.overwrite(INDEX, 9, (byte) 7);
    }

    assertThat(summary.matchesFiles(fixture.dir())).isFalse();
    assertThat(
            fixture
                .open(new LogOpenOptions(segment.equals("active"), 4, 0))
                .abortedTransactions(0, 5))

        // A transaction whose records compaction has removed needs no entry.
        .isEqualTo(segment.equals("compacted") ? List.of() : expected);
  }

  private static void abort(PartitionLog log, int producer) throws Exception {
    log.append(
        Batches.keyed(producer, 0, 0, true, 1, "k" + producer, "v"), 1, AppendOrigin.COORDINATOR);
    log.append(Batches.marker(producer, 0, false, 0, 1), 1, AppendOrigin.COORDINATOR);
  }

  @Test
  void anIndexThatLostTheEntriesSinceTheLastStartIsNoticed() throws Exception {
    PartitionLog log = fixture.open();
    abort(log, 1);
    log = fixture.openAfterCleanShutdown(log);
    abort(log, 2);
    log.syncs().flushAndWait();
    LogSummary summary = log.files().summary();
    fixture.disk.processKill();
    fixture.truncateFile(INDEX, 34);

    assertThat(summary.matchesFiles(fixture.dir())).isFalse();
  }

  @Test
  void aCleanShutdownAfterASyncLeavesNothingToRebuild() throws Exception {
    PartitionLog log = fixture.open();
    for (int producer = 1; producer <= 3; producer++) {
      abort(log, producer);
      log.syncs().flushAndWait();
      log.close(true);
      assertThat(log.files().summary().matchesFiles(fixture.dir()))
          .as("start %d", producer)
          .isTrue();
      log = fixture.open(new LogOpenOptions(true, log.logEndOffset(), 0));
    }
  }

  @Test
  void anIndexThatCannotBeReadIsRebuilt() throws Exception {
    long[] bytesRead = {0};
    PartitionLog log =
        PartitionLog.open(
            LogFixture.ID,
            counting(bytesRead),
            fixture.settings,
            LogOpenOptions.unknown(),
            fixture.clock);
    HeldBackground background = new HeldBackground();
    log.files().useBackground(background);
    abort(log, 1);
    failsReads = true;
    assertThatThrownBy(() -> log.abortedTransactions(0, log.logEndOffset()))
        .isInstanceOf(CorruptLogException.class);
    failsReads = false;

    while (background.size() > 0) {
      background.runNext();
    }

    assertThat(log.abortedTransactions(0, log.logEndOffset())).hasSize(1);
  }

  /** Counts the bytes that are read from the index. */
  private Directory counting(long[] bytesRead) {
    InvocationHandler folder =
        (proxy, method, args) -> {
          Object result = method.invoke(fixture.dir(), args);
          if (!(result instanceof LogFile file) || !args[0].equals(INDEX)) {
            return result;
          }
          return proxy(
              LogFile.class,
              (inner, call, arguments) -> {
                if (failsReads && call.getName().equals("read")) {
                  throw new IOException("Input/output error");
                }
                Object returned = call.invoke(file, arguments);
                bytesRead[0] += call.getName().equals("read") ? Math.max(0, (int) returned) : 0;
                return returned;
              });
        };
    return proxy(Directory.class, folder);
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @ParameterizedTest
  @ValueSource(strings = {"running", "restarted", "truncated"})
  void aRollReadsOnlyTheEndOfTheIndex(String history) throws Exception {
    long[] bytesRead = {0};
    Directory folder = counting(bytesRead);
    PartitionLog log =
        PartitionLog.open(
            LogFixture.ID, folder, fixture.settings, LogOpenOptions.unknown(), fixture.clock);
    for (int producer = 1; producer <= 5_000; producer++) {
      abort(log, producer);
      if (producer == 4_200 && history.equals("restarted")) {
        log.close(true);
        var opening = new LogOpenOptions(true, log.logEndOffset(), 0);
        log = PartitionLog.open(LogFixture.ID, folder, fixture.settings, opening, fixture.clock);
      } else if (producer == 2_100 && history.equals("truncated")) {
        log.truncation().truncateTo(4_000);
        log.syncs().flushAndWait();
      }
    }
    bytesRead[0] = 0;

    log.rolls().roll();

    assertThat(bytesRead[0]).isLessThan(40_000);
    assertThat(TxnIndexChecksum.unverified(folder, folder.list())).isEmpty();
  }

  @Test
  void adoptingACompactedSegmentDoesNotReadItsIndex() throws Exception {
    long[] bytesRead = {0};
    Directory folder = counting(bytesRead);
    PartitionLog log =
        PartitionLog.open(
            LogFixture.ID,
            folder,
            fixture.settings.withCompact(true),
            LogOpenOptions.unknown(),
            fixture.clock);
    abort(log, 1);
    log.rolls().roll();
    log.syncs().flushAndWait();
    Cleaner cleaner = Passes.start(log);
    for (int steps = 0; cleaner.step(1 << 20) != Cleaner.Progress.SEGMENT_READY; steps++) {
      assertThat(steps).isLessThan(100);
    }
    bytesRead[0] = 0;

    assertThat(Passes.swapIn(log, cleaner)).isTrue();

    assertThat(bytesRead[0]).isZero();
    assertThat(folder.exists(INDEX)).isTrue();
    assertThat(TxnIndexChecksum.unverified(folder, folder.list())).isEmpty();
  }

  @Test
  void aChecksumThatCannotBeWrittenFailsNoRollOrCompaction() throws Exception {
    fixture.settings = fixture.settings.withCompact(true);
    boolean[] fails = {false};
    InvocationHandler failing =
        (proxy, method, args) -> {
          if (fails[0]
              && method.getName().equals("open")
              && args[0].toString().startsWith("tidemark-txnindex")) {
            throw new IOException("No space left on device");
          }
          return method.invoke(fixture.dir(), args);
        };
    var folder =
        (Directory)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Directory.class}, failing);
    PartitionLog log =
        PartitionLog.open(
            LogFixture.ID, folder, fixture.settings, LogOpenOptions.unknown(), fixture.clock);
    abort(log, 1);
    fails[0] = true;

    fixture.compact(log);

    assertThat(log.failure()).isNull();
    assertThat(log.abortedTransactions(0, 2)).hasSize(1);
  }
}
