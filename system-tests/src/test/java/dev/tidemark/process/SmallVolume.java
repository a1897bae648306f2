package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Needed;
import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * An ext4 volume of a few MiB that a test can fill and free. Unlike a {@link LoopVolume}, it is
 * mounted where this JVM and all its children see it, so the JVM must be in a private mount
 * namespace. Otherwise a killed test would leave the mount on the machine.
 */
final class SmallVolume implements AutoCloseable {
  private static final String FILLER = "filler";

  private final Path root;

  private SmallVolume(Path root) {
    this.root = root;
  }

  static SmallVolume mount(int mebibytes) throws Exception {
    Needed.of(
        Boolean.getBoolean("tidemark.private.mounts"),
        "a private mount namespace, which .ci/slice makes when root runs it");
    Needed.of(Files.isWritable(Path.of("/dev/loop-control")), "loop devices");
    Needed.program("mkfs.ext4");
    Path root = Installation.get().newDirectory("volume");
    String image = root + ".image";
    // Without a journal or reserved blocks, nearly all of the size is usable.
    run("mkfs.ext4", "-q", "-b", "4096", "-m", "0", "-O", "^has_journal", image, mebibytes + "M");
    run("mount", "-o", "loop", image, root.toString());
    Files.delete(Path.of(image)); // The loop device keeps it until the volume is unmounted.
    run("chmod", "777", root.toString());
    return new SmallVolume(root);
  }

  private static void run(String... command) throws IOException, InterruptedException {
    Ran.of(new ProcessBuilder(command), "").requireSuccess();
  }

  Path root() {
    return root;
  }

  /** Fills the volume except for {@code leftBytes}. */
  void fill(long leftBytes) throws IOException {
    long bytes = Files.getFileStore(root).getUsableSpace() - leftBytes;
    Files.write(root.resolve(FILLER), new byte[Math.toIntExact(bytes)]);
  }

  /** Fills the volume to the last page. */
  void fillUp() throws IOException {
    try (OutputStream filler = Files.newOutputStream(root.resolve(FILLER))) {
      byte[] page = new byte[4096];
      for (long written = 0; written < Files.getFileStore(root).getTotalSpace() * 2; written++) {
        filler.write(page);
      }
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("No space left");
      return;
    }
    throw new AssertionError("the volume did not fill");
  }

  void remountReadOnly() throws Exception {
    run("mount", "-o", "remount,ro", root.toString());
  }

  void free() throws IOException {
    Files.delete(root.resolve(FILLER));
  }

  @Override
  public void close() throws IOException {
    try {
      run("umount", "--lazy", root.toString());
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }
}
