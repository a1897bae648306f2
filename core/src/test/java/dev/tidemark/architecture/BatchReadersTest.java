package dev.tidemark.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.segment.BatchScanner;
import dev.tidemark.log.segment.Segment;

/** Keeps new readers from choosing their own checks. */
@AnalyzeClasses(packages = "dev.tidemark", importOptions = CoreClasses.class)
class BatchReadersTest {
  /**
   * Recovery, repair, and the searches that must give a result for a damaged or unrecovered
   * segment.
   */
  private static final String EXPECT_DAMAGE =
      "dev.tidemark.log.(check..*|segment..*|cleaner.SwapFiles|LogRecovery|ProducerReplay|Synced.*)"
          + "|dev.tidemark.logdir.StrayReplica";

  @ArchTest
  static final ArchRule STORED_BATCHES_ARE_READ_THROUGH_THE_CURSOR =
      noClasses()
          .that()
          .haveNameNotMatching(EXPECT_DAMAGE)
          .should()
          .callConstructor(BatchScanner.class, LogFile.class, long.class, long.class, int.class)
          .orShould()
          .callMethod(Segment.class, "uncheckedScan", int.class)
          .because("only a BatchCursor tells damage from the end of a segment");
}
