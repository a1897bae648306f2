package dev.tidemark.bench;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.tidemark.bench.rig.Rig;
import org.junit.jupiter.api.Test;

class ArchitectureTest {
  private static final String ROOT = "dev.tidemark.bench";
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .importUrl(Bench.class.getProtectionDomain().getCodeSource().getLocation());

  @Test
  void packagesDependOnlyOnLowerLayers() {
    layeredArchitecture()
        .consideringOnlyDependenciesInLayers()
        .layer("command line")
        .definedBy(ROOT)
        .layer("workload")
        .definedBy(ROOT + ".workload")
        .layer("rig")
        .definedBy(ROOT + ".rig")
        .layer("load")
        .definedBy(ROOT + ".load")
        .layer("report")
        .definedBy(ROOT + ".report")
        .whereLayer("workload")
        .mayOnlyAccessLayers("rig", "load", "report")
        .whereLayer("rig")
        .mayOnlyAccessLayers("load")
        .whereLayer("load")
        .mayNotAccessAnyLayer()
        .whereLayer("report")
        .mayNotAccessAnyLayer()
        .check(CLASSES);
  }

  @Test
  void onlyTheRigStartsProcesses() {
    noClasses()
        .that()
        .doNotBelongToAnyOf(Rig.class)
        .should()
        .dependOnClassesThat()
        .belongToAnyOf(ProcessBuilder.class)
        .check(CLASSES);
  }

  @Test
  void onlyMicrobenchmarksUseTheBrokersClasses() {
    noClasses()
        .that()
        .haveNameNotMatching(".*Benchmark.*")
        .should()
        .dependOnClassesThat()
        .haveNameMatching("dev\\.tidemark\\.(?!bench\\.|client\\.).*")
        .check(CLASSES);
  }
}
