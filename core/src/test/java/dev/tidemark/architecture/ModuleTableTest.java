package dev.tidemark.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.tidemark.partition.request.PartitionRouter;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Stream;

/** Enforces the package dependencies in the table of docs/internals/architecture.md. */
@AnalyzeClasses(packages = "dev.tidemark", importOptions = CoreClasses.class)
class ModuleTableTest {
  private static final String ROOT = "dev.tidemark.";
  private static final String COMMON =
      "env shard log.manifest protocol protocol.batch protocol.field protocol.request";
  private static final Set<String> WITH_SUBPACKAGES = Set.of("log", "replica", "controller");
  private static final String BASE = "log replica replica.fetch quorum metadata";

  /** What each package may use besides {@link #COMMON}. Only {@code node} may use everything. */
  private static final String TABLE =
      """
      env:
      shard:
      protocol:
      protocol.batch:
      protocol.field:
      protocol.request:
      log.manifest:
      log:
      replica:        log
      replica.fetch:  log replica
      quorum:         log
      metadata:       log quorum
      quota:
      controller:     log quorum metadata quota
      peer:           metadata
      group:          log replica metadata peer quota
      transaction:    log replica metadata peer quota
      config:         BASE
      metrics:
      acl:
      network:        metrics acl quota
      logdir:         BASE
      tier:           log replica metadata
      tier.leader:    BASE config controller logdir membership partition tier
      freshness:      log replica metadata tier
      membership:     BASE controller config network freshness
      replication:    BASE config membership freshness
      link:           BASE config membership freshness tier
      partition:      BASE logdir tier
      partition.move: BASE logdir membership partition
      partition.hosting: BASE logdir membership replication partition partition.move
      partition.request: BASE logdir replication freshness partition tier
      maintenance:    BASE config logdir metrics replication partition partition.move partition.hosting
      repair.scrub:          BASE config logdir metrics network partition partition.hosting
      repair.compare:        BASE config membership metrics network partition
      cut:            log replica metadata network partition peer tier
      plan:
      healing:        metadata peer plan
      records:        metadata freshness partition.request
      topic:          metadata controller config
      share:          acl log replica metadata metrics freshness partition partition.request peer group records topic tier
      monitor:        BASE healing maintenance repair.compare controller group link metrics network partition repair.scrub share tier
      api:            acl metadata controller config network logdir membership partition partition.request topic
      api.access:     acl metadata api cut repair.compare network repair.scrub
      api.produce:    log metadata api network partition.request transaction
      api.fetch:      acl metadata api network partition.request
      api.share:      acl metadata api network share
      api.group:      acl metadata api network group topic
      api.transaction: metadata api network partition.request group transaction
      api.cluster:    acl quorum metadata api network controller topic
      api.controller: quorum metadata api network controller
      api.admin:      log metadata api network controller config logdir partition partition.move partition.request topic
      """;

  @ArchTest
  static void eachPackageUsesOnlyWhatItsRowAllows(JavaClasses classes) {
    rows()
        .forEach(row ->
            noClasses()
                .that(resideInAPackage(row[0]))
                .should()
                .dependOnClassesThat(
                    resideInAPackage("dev.tidemark..").and(not(resideInAnyPackage(row))))
                .check(classes));
  }

  @ArchTest
  static final ArchRule EACH_PACKAGE_HAS_A_ROW =
      noClasses()
          .that()
          .resideOutsideOfPackage(ROOT + "node")
          .should()
          .resideOutsideOfPackages(rows().map(row -> row[0]).toArray(String[]::new));

  /** Replicas and logs belong to a shard; handlers see only values, through the router. */
  @ArchTest
  static final ArchRule HANDLERS_HOLD_NO_SHARD_STATE =
      noClasses()
          .that()
          .resideInAPackage(ROOT + "api..")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage(of("partition", "replica", "log"))
                  .and(
                      not(
                          DescribedPredicate.describe(
                              "a value, a port or the router",
                              (JavaClass type) ->
                                  type.isRecord()
                                      || type.isInterface()
                                      || type.isEquivalentTo(PartitionRouter.class)))));

  @ArchTest
  static final ArchRule PACKAGES_HAVE_NO_CYCLES =
      slices().matching(ROOT + "(**)").should().beFreeOfCycles();

  @ArchTest
  static final ArchRule CORE_DEPENDS_ON_NO_OUTER_MODULE =
      noClasses()
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "dev.tidemark.server..",
              "dev.tidemark.cli..",
              "dev.tidemark.sim..",
              "dev.tidemark.virtual..",
              "dev.tidemark.testkit..",
              "dev.tidemark.bench..");

  @ArchTest
  static final ArchRule CORE_DEPENDS_ON_NO_NETWORK_OR_CLI_LIBRARY =
      noClasses()
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.netty..", "picocli..", "java.util.logging..");

  /** Kafka's unstable internals are used in one place per purpose. */
  @ArchTest
  static final ArchRule KAFKA_INTERNALS_STAY_IN_THEIR_ADAPTERS =
      noClasses()
          .that(
              not(
                  resideInAnyPackage(
                      of(
                          "protocol",
                          "quorum",
                          "metadata",
                          "group",
                          "share",
                          "transaction",
                          "controller",
                          "config"))))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "org.apache.kafka.common.record.internal..",
              "org.apache.kafka.common.network.internals..",
              "org.apache.kafka.raft..",
              "org.apache.kafka.controller..",
              "org.apache.kafka.storage.internals..");

  /** Each row is a package, followed by those that it may use. */
  private static Stream<String[]> rows() {
    return TABLE
        .lines()
        .map(line -> line.replace("BASE", BASE) + " " + COMMON)
        .map(line ->
            Arrays.stream(line.split("[: ]+"))
                .map(ModuleTableTest::pattern)
                .toArray(String[]::new));
  }

  private static String pattern(String name) {
    return ROOT + name + (WITH_SUBPACKAGES.contains(name) ? ".." : "");
  }

  private static String[] of(String... names) {
    String[] patterns = new String[names.length];
    for (int i = 0; i < names.length; i++) {
      patterns[i] = "dev.tidemark." + names[i] + "..";
    }
    return patterns;
  }
}
