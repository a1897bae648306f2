package dev.tidemark.testkit;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;

/** The engine has its own class loader, so the test's side must not name any of its classes. */
class ArchitectureTest {
  private static final String API = "dev.tidemark.testkit";
  private static final String SPI = "dev.tidemark.testkit.spi";
  private static final JavaClasses TESTKIT =
      new ClassFileImporter().importPath("target/classes/dev");

  @Test
  void theApiUsesNothingOfTheEngine() {
    classes()
        .that()
        .resideInAnyPackage(API, SPI)
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            API, SPI, "java..", "org.jspecify..", "org.junit..", "org.apache.kafka..")
        .check(TESTKIT);
  }

  @Test
  void theEngineUsesNoTestFramework() {
    noClasses()
        .that()
        .resideOutsideOfPackage(API)
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.junit..")
        .check(TESTKIT);
  }
}
