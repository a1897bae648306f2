package dev.tidemark.architecture;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/**
 * The core is deterministic: it gets time, randomness, threads, files and sockets only through
 * {@code dev.tidemark.env}, so that the simulator can supply them.
 */
@AnalyzeClasses(packages = "dev.tidemark", importOptions = CoreClasses.class)
class DeterminismTest {
  private static final String WHY = "the simulator must be able to repeat a run from its seed";

  @ArchTest
  static final ArchRule NO_SYSTEM_CLOCK =
      noClasses()
          .should()
          .callMethod(System.class, "currentTimeMillis")
          .orShould()
          .callMethod(System.class, "nanoTime")
          .orShould()
          .callMethodWhere(
              target(nameMatching("now")).and(target(owner(nameMatching("java\\.time\\..*")))))
          .orShould()
          .callMethodWhere(
              target(nameMatching("system.*"))
                  .and(target(owner(nameMatching("java\\.time\\.Clock")))))
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("org.apache.kafka.common.utils.SystemTime")
          .orShould()
          .accessField("org.apache.kafka.common.utils.Time", "SYSTEM")
          .because(WHY);

  @ArchTest
  static final ArchRule NO_UNSEEDED_RANDOMNESS =
      noClasses()
          .should()
          .callMethod(Math.class, "random")
          .orShould()
          .callMethod(java.util.UUID.class, "randomUUID")
          .orShould()
          .callMethodWhere(
              target(nameMatching("randomUuid"))
                  .and(target(owner(nameMatching("org\\.apache\\.kafka\\.common\\.Uuid")))))
          .orShould()
          .callConstructor(java.util.Random.class) // without a seed
          .orShould()
          .dependOnClassesThat(assignableTo(java.security.SecureRandom.class))
          .because(WHY);

  @ArchTest
  static final ArchRule NO_THREADS =
      noClasses()
          .should()
          .dependOnClassesThat(assignableTo(Thread.class))
          .orShould()
          .dependOnClassesThat()
          .haveNameMatching(
              "java\\.util\\.concurrent\\.(Executors|ForkJoinPool|ThreadLocalRandom|Timer|.*Executor"
                  + "|(?!AbstractExecutorService).*ExecutorService" // it has no threads
                  + "|locks\\..*|CountDownLatch|Semaphore|.*BlockingQueue)")
          .orShould()
          .callMethodWhere(target(nameMatching("parallelStream")))
          .orShould()
          .callMethodWhere(target(nameMatching("(supply|run)Async")))
          .because(WHY);

  @ArchTest
  static final ArchRule NO_FILES_OR_SOCKETS =
      noClasses()
          .should()
          .dependOnClassesThat()
          .haveNameMatching(
              "java\\.io\\.(File|FileInputStream|FileOutputStream|FileReader|FileWriter"
                  + "|RandomAccessFile)|java\\.nio\\.channels\\..*|java\\.nio\\.file\\.(Files|Path"
                  + "|Paths)|java\\.net\\.(Socket|ServerSocket|URL)")
          .because(WHY);

  /**
   * The iteration order of {@code Set.of} and {@code Map.of} differs between JVMs. Classes that use
   * them only for lookups are listed as exceptions.
   */
  @ArchTest
  static final ArchRule NO_UNMODIFIABLE_SETS_AND_MAPS_TO_ITERATE =
      noClasses()
          .that()
          .doNotHaveFullyQualifiedName("dev.tidemark.metadata.EffectiveTopicConfig") // get
          .and()
          .doNotHaveFullyQualifiedName("dev.tidemark.metadata.DynamicKeys") // contains, anyMatch
          .and()
          .doNotHaveFullyQualifiedName("dev.tidemark.quorum.RaftApis") // get
          .and()
          .doNotHaveFullyQualifiedName("dev.tidemark.group.OffsetsWriter") // one entry
          .and()
          .doNotHaveFullyQualifiedName("dev.tidemark.quorum.RaftClientConfigs") // one entry
          .and()
          .doNotHaveFullyQualifiedName("dev.tidemark.config.ConfigParser") // get
          .and()
          .doNotHaveFullyQualifiedName("dev.tidemark.config.ListenerProtocols") // contains
          .should()
          .callMethodWhere(
              target(owner(nameMatching("java\\.util\\.(Set|Map)")))
                  .and(target(nameMatching("of|copyOf|ofEntries")))
                  .and(hasArguments()))
          .orShould()
          .callMethodWhere(
              target(owner(nameMatching("java\\.util\\.stream\\.Collectors")))
                  .and(target(nameMatching("toUnmodifiable(Set|Map)"))))
          .because(WHY);

  /** An empty collection has no order. */
  private static DescribedPredicate<JavaCall<?>> hasArguments() {
    return DescribedPredicate.describe(
        "with arguments", call -> !call.getTarget().getRawParameterTypes().isEmpty());
  }

  /** The iteration order of these collections differs between runs or JVMs. */
  @ArchTest
  static final ArchRule NO_COLLECTIONS_WITH_RANDOM_ORDER =
      noClasses()
          .should()
          .dependOnClassesThat()
          .haveNameMatching("java\\.util\\.(IdentityHashMap|WeakHashMap)|java\\.lang\\.ref\\..*")
          .orShould()
          .callMethod(System.class, "identityHashCode", Object.class)
          .because(WHY);
}
