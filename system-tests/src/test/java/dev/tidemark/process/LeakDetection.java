package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Ran;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** Netty's detection of buffers that are collected unreleased, in the processes of a cluster. */
public final class LeakDetection {
  private static final String TRACK_EVERY_BUFFER = "io.netty.leakDetection.level=paranoid";

  /** A report has the stack of the allocation. A stack for each access would starve the nodes. */
  static final String JVM_OPTIONS =
      "-D"
          + TRACK_EVERY_BUFFER
          + " -Dio.netty.leakDetection.targetRecords=0 -Dio.netty.leakDetection.trackClose=false";

  private LeakDetection() {}

  /**
   * Runs a full collection in each node, which also finds old buffers. Netty reports them at its
   * next allocation, so the nodes must get requests afterwards.
   */
  public static void collectGarbage(NodeCluster cluster) throws Exception {
    Path commands = Installation.get().newDirectory("jcmd").resolve("commands");
    Files.writeString(commands, "GC.run\nVM.system_properties\n");
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    List<Callable<Ran>> calls = new ArrayList<>();
    for (NodeUnderTest node : cluster.nodes()) {
      calls.add(
          () -> Ran.of(new ProcessBuilder(jcmd, "" + node.pid(), "-f", commands.toString()), ""));
    }
    for (Ran ran : Together.call(calls)) {
      assertThat(ran.requireSuccess().out()).contains(TRACK_EVERY_BUFFER);
    }
  }

  /** Fails if any node, in any of its runs, has leaked a buffer or used a released one. */
  public static void requireNoReport(NodeCluster cluster) throws Exception {
    assertThat(cluster.logs().lines())
        .as("reports of Netty's reference counting")
        .filteredOn(line -> line.contains("LEAK:") || line.contains("IllegalReferenceCount"))
        .isEmpty();
  }
}
