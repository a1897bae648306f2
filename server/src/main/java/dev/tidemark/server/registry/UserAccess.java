package dev.tidemark.server.registry;

import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.rest.Access;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.Viewer;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/** Applies topic ACLs to subjects, since Kafka's tools know no other kind. */
record UserAccess(Viewer user) implements Access {
  @Override
  public Set<String> describable(Collection<String> topics) {
    return unwrapped(() -> user.allowed(AclOperation.DESCRIBE, ResourceType.TOPIC, topics));
  }

  @Override
  public void require(Operation operation, String topic) {
    require(AclOperation.valueOf(operation.name()), ResourceType.TOPIC, topic);
  }

  @Override
  public void requireOnCluster() {
    require(AclOperation.ALTER_CONFIGS, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
  }

  private void require(AclOperation operation, ResourceType type, String name) {
    boolean _ =
        unwrapped(() -> {
          user.require(operation, type, name);
          return true;
        });
  }

  private static <T> T unwrapped(Supplier<T> check) {
    try {
      return check.get();
    } catch (CompletionException e) {
      if (e.getCause() instanceof HttpException error) {
        boolean isDenied = error.status() == RegistryError.FORBIDDEN.status();
        throw (isDenied ? RegistryError.FORBIDDEN : RegistryError.UNAVAILABLE)
            .because(String.valueOf(error.getMessage()));
      }
      throw e;
    }
  }
}
