package dev.tidemark.testkit.engine;

import dev.tidemark.server.declared.Declaration;
import dev.tidemark.server.declared.DeclarationException;
import dev.tidemark.server.declared.DeclarationFile;
import dev.tidemark.server.declared.Kind;
import dev.tidemark.server.declared.Logins;
import dev.tidemark.server.declared.Plan;
import dev.tidemark.testkit.spi.DeclaredFile;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;

/** Applies a file with the engine's own admin client, since the test may have none. */
record EmbeddedFile(Path path, Declaration declared) implements DeclaredFile {
  static DeclaredFile read(Path file) {
    try {
      return new EmbeddedFile(file, DeclarationFile.read(file));
    } catch (DeclarationException e) { // that class is not visible to tests
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  @Override
  public List<String> users() {
    return List.copyOf(declared.users().keySet());
  }

  @Override
  public List<String> topics() {
    return List.copyOf(declared.topics().keySet());
  }

  @Override
  public void apply(Map<String, Object> clientConfigs, int brokers) throws InterruptedException {
    Declaration fitted = declared.fittedTo(brokers).without(Kind.USERS);
    Map<String, Object> configs = new HashMap<>(clientConfigs);
    configs.put("client.id", NodeCalls.CLIENT_ID); // faults and resets let it through
    configs.put("enable.metrics.push", "false");
    configs.put("metric.reporters", "");
    Thread caller = Thread.currentThread();
    ClassLoader before = caller.getContextClassLoader();
    caller.setContextClassLoader(EmbeddedFile.class.getClassLoader());
    try (Admin admin = Admin.create(configs)) {
      Plan.validated(
              admin,
              configs.containsKey("sasl.mechanism") ? fitted : fitted.without(Kind.ACLS),
              new Plan.Options(Set.of(), false, Map.of(), Logins.NONE))
          .apply();
    } catch (DeclarationException e) {
      throw new IllegalArgumentException(path + " cannot be applied: " + e.getMessage(), e);
    } finally {
      caller.setContextClassLoader(before);
    }
  }
}
