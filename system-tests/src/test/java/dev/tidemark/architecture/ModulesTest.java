package dev.tidemark.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.tidemark.cli.Tidemark;
import dev.tidemark.client.Token;
import dev.tidemark.env.Shard;
import dev.tidemark.schemas.store.SchemaLog;
import dev.tidemark.server.Version;
import dev.tidemark.sim.cli.SimCommand;
import dev.tidemark.virtual.VirtualNetwork;
import java.io.File;
import java.net.Socket;
import java.net.URL;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules of the modules in the distribution. The core checks its own packages. */
@Tag("slow")
@Tag("fixed")
class ModulesTest {
  /** Each row is a package and those that it may use. A dot is the module's root package. */
  private static final String SERVER =
      """
      .:
      fs:        .
      config:    fs
      tls:       config fs
      sasl:      fs
      s3:        fs
      metrics:
      contract:
      net:       . fs metrics tls
      call:      sasl tls
      http:      call sasl tls
      survey:    call contract
      link:      . call config net sasl survey tls
      diagnosis: call contract http metrics survey
      declared:  call diagnosis survey
      registry:  call contract http survey
      records:   call http registry
      dashboard: call contract http records registry survey
      join:      . call fs
      node:      . call config dashboard diagnosis fs http join link metrics net records registry s3 sasl tls
      """;

  private static final String CLI =
      """
      common:
      cluster:     common
      acl:         common
      apply:       common cluster
      move:        common cluster
      broker:      common cluster move quorum
      config:      common cluster
      feature:     common cluster
      group:       common cluster
      link:        common
      schema:      common dev
      losttail:    common cluster schema
      node:        common
      quota:       common
      remote:      common
      records:     common cluster schema
      topic:       common cluster move
      transaction: common cluster
      user:        common
      dev:         common node
      backup.store:    common
      backup.transfer: common
      backup.save: common backup.store backup.transfer
      backup.load: common cluster backup.store backup.transfer
      backup:      common node backup.store backup.transfer backup.save backup.load
      quorum:      common cluster node
      failover:    common losttail
      health:      common cluster losttail
      verify:      common cluster health
      .:           common acl apply backup broker config dev failover feature group health link \
                   losttail move node quorum quota records remote schema topic transaction user verify
      """;

  private static final String SCHEMAS =
      """
      .:
      format:   .
      avro:     . format
      json:     . format
      protobuf: . format
      codec:    . format avro json protobuf
      store:    . format codec
      rest:     . format codec store
      client:   . codec rest
      """;

  private static final String SIM =
      """
      .:        check fault load
      check:    . fault
      fault:    . check
      load:     . check fault
      stage:    . check
      scenario: . stage
      cli:      . check fault load scenario
      """;

  @Test
  void thePortsNeedOnlyTheJdkAndTheirVirtualImplementationsAreDeterministic() {
    requireOnly(moduleOf(Shard.class), "dev.tidemark.env");
    JavaClasses virtual = moduleOf(VirtualNetwork.class);
    requireOnly(virtual, "dev.tidemark.env", "dev.tidemark.virtual", "org.apache.kafka.common..");
    requireDeterminism(virtual);
  }

  @Test
  void theClientNeedsOnlyKafkasClients() {
    requireOnly(moduleOf(Token.class), "dev.tidemark.client", "org.apache.kafka..");
  }

  @Test
  void theServersPackagesAreLayered() {
    JavaClasses server = moduleOf(Version.class);
    requireTable(server, "dev.tidemark.server", SERVER);
    slices().matching("dev.tidemark.(**)").should().beFreeOfCycles().check(server);
    noClasses()
        .that(resideInAnyPackage("..server", "..server.fs", "..server.config", "..server.contract"))
        .should()
        .dependOnClassesThat(resideInAPackage("io.netty.."))
        .check(server);
  }

  @Test
  void theRegistryIsLayeredAndKnowsNeitherTheServerNorASocket() {
    JavaClasses schemas = moduleOf(SchemaLog.class);
    requireTable(schemas, "dev.tidemark.schemas", SCHEMAS);
    noClasses()
        .that(not(resideInAPackage("..schemas.client")))
        .should()
        .dependOnClassesThat(
            resideInAnyPackage("dev.tidemark.server..", "io.netty..", "java.net.http..")
                .or(belongToAnyOf(URL.class, Socket.class)))
        .because("no $ref or import is ever fetched")
        .check(schemas);
  }

  @Test
  void theCommandFamiliesAreLayeredAndOnlySomeRunNodes() {
    JavaClasses cli = moduleOf(Tidemark.class);
    requireTable(cli, "dev.tidemark.cli", CLI);
    slices().matching("dev.tidemark.(**)").should().beFreeOfCycles().check(cli);
    noClasses()
        .that(
            not(
                resideInAnyPackage(
                    "..cli", "..cli.node", "..cli.dev", "..cli.quorum", "..cli.backup..")))
        .should()
        .dependOnClassesThat(resideInAnyPackage("..server.node", "..server.net", "..server.fs"))
        .check(cli);
  }

  @Test
  void onlyThePackageS3UsesTheAwsSdk() {
    for (Class<?> member : List.of(Version.class, Tidemark.class)) {
      noClasses()
          .that(not(resideInAPackage("..server.s3")))
          .should()
          .dependOnClassesThat(resideInAPackage("software.amazon.."))
          .check(moduleOf(member));
    }
  }

  @Test
  void onlyThePackageFsDeletesOrRenamesFiles() {
    for (Class<?> member : List.of(Version.class, Tidemark.class)) {
      noClasses()
          .that(not(resideInAPackage("..server.fs")))
          .should()
          .accessTargetWhere(
              target(
                  nameMatching("delete|deleteIfExists|move|renameTo")
                      .<AccessTarget>forSubtype()
                      .and(owner(belongToAnyOf(Files.class, File.class)))))
          .because("WindowsFiles retries while another program has the file open")
          .check(moduleOf(member));
    }
  }

  @Test
  void theSimulatorIsDeterministicOutsideItsCommandLine() {
    JavaClasses sim = moduleOf(SimCommand.class);
    requireTable(sim, "dev.tidemark.sim", SIM);
    requireDeterminism(sim.that(not(resideInAPackage("dev.tidemark.sim.cli"))));
  }

  private static JavaClasses moduleOf(Class<?> member) {
    return new ClassFileImporter()
        .importUrl(member.getProtectionDomain().getCodeSource().getLocation());
  }

  private static void requireOnly(JavaClasses module, String... packages) {
    classes()
        .should()
        .onlyDependOnClassesThat(
            resideInAnyPackage(packages).or(resideInAnyPackage("java..", "org.jspecify..")))
        .check(module);
  }

  private static void requireTable(JavaClasses module, String root, String table) {
    List<String[]> rows =
        table
            .lines()
            .map(line ->
                Arrays.stream(line.split("[: ]+"))
                    .map(name -> name.equals(".") ? root : root + "." + name)
                    .toArray(String[]::new))
            .toList();
    classes()
        .should()
        .resideInAnyPackage(rows.stream().map(row -> row[0]).toArray(String[]::new))
        .check(module);
    for (String[] row : rows) {
      noClasses()
          .that(resideInAPackage(row[0]))
          .should()
          .dependOnClassesThat(resideInAPackage(root + "..").and(not(resideInAnyPackage(row))))
          .check(module);
    }
  }

  private static void requireDeterminism(JavaClasses module) {
    noClasses()
        .should()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(Math.class, "random")
        .orShould()
        .callMethod(UUID.class, "randomUUID")
        .orShould()
        .callConstructor(Random.class)
        .orShould()
        .dependOnClassesThat()
        .haveNameMatching(
            "java\\.lang\\.Thread|java\\.util\\.concurrent\\.(Executor.+|ThreadLocalRandom)")
        .because("the simulator must be able to repeat a run from its seed")
        .check(module);
  }
}
