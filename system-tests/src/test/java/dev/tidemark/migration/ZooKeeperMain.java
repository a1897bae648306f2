package dev.tidemark.migration;

/**
 * Runs ZooKeeper, and optionally a broker beside it, which saves a JVM. It calls both by name,
 * since they are on the class path of an older release.
 */
final class ZooKeeperMain {
  private ZooKeeperMain() {}

  /** Takes ZooKeeper's config file, and then the broker's, if any. */
  public static void main(String[] files) {
    System.setProperty("zookeeper.jmx.log4j.disable", "true");
    new Thread(() -> run("org.apache.zookeeper.server.ZooKeeperServerMain", files[0])).start();
    if (files.length > 1) {
      run("kafka.Kafka", files[1]);
    }
  }

  private static void run(String program, String file) {
    try {
      Class.forName(program)
          .getMethod("main", String[].class)
          .invoke(null, (Object) new String[] {file});
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(program + " has failed", e);
    }
  }
}
