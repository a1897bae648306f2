package dev.tidemark.testkit.spi;

import java.util.List;
import java.util.Map;

/** A file of topics, users, ACLs and quotas whose form has been checked. */
public interface DeclaredFile {
  List<String> users();

  List<String> topics();

  /**
   * Creates what is missing, except users, with at most one replica per broker. ACLs are left out
   * unless the configs have a login.
   *
   * @throws IllegalArgumentException if the cluster rejects something
   */
  void apply(Map<String, Object> clientConfigs, int brokers) throws InterruptedException;
}
