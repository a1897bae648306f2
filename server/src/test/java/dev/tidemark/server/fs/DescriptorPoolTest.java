package dev.tidemark.server.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.server.Embedding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DescriptorPoolTest {
  private static final int MAX_OPEN = 4;
  @TempDir Path root;
  private final DescriptorPool pool = new DescriptorPool(MAX_OPEN);
  private final OpenFiles files = new OpenFiles(Embedding.NONE, pool);
  private Directory directory;

  @BeforeEach
  void open() {
    directory = new FileDirectory(root, files);
  }

  @AfterEach
  void close() throws IOException {
    files.close();
    assertThat(pool.size()).isZero();
  }

  @Test
  void anEvictedFileFollowsRenamesAndOutlivesItsDeletion() throws IOException {
    Directory partition = directory.directory("t-0");
    partition.create();
    LogFile file = write(partition, "a");
    evictAll();
    partition.rename("a", "b");
    directory.rename("t-0", "t-1");
    assertThat(read(file)).isEqualTo("a");

    evictAll();
    directory.delete("t-1");
    evictAll();
    assertThat(read(file)).isEqualTo("a");
  }

  @Test
  void anEvictedFileNeverReadsItsReplacement() throws IOException {
    LogFile byUs = write(directory, "a");
    LogFile byOthers = write(directory, "b");
    evictAll();

    directory.writeAtomically("a", new byte[] {'x'});
    Files.move(
        Files.writeString(root.resolve("c"), "x"),
        root.resolve("b"),
        StandardCopyOption.REPLACE_EXISTING);

    assertThat(read(byUs)).isEqualTo("a");
    assertThatThrownBy(() -> read(byOthers)).hasMessageContaining("replaced");
  }

  @Test
  void withoutDescriptorsIdleFilesAreClosedBeforeTheLimitIsReported() throws IOException {
    evictAll();
    IOException exhausted = new IOException("Too many open files");

    assertThatThrownBy(() ->
            files.retrying(
                root,
                () -> {
                  throw exhausted;
                }))
        .isSameAs(exhausted);

    assertThat(pool.size()).isZero();
    assertThat(FileOperationException.of("open", root, exhausted))
        .hasMessageContaining("ulimit -n");
  }

  @Test
  void filesAreReadWhileAnotherThreadRenamesThem() throws Exception {
    directory.directory("d0").create();
    Map<String, LogFile> open = new HashMap<>();
    for (int i = 0; i < 3 * MAX_OPEN; i++) {
      open.put("f" + i, write(directory.directory("d0"), "f" + i));
    }
    FutureTask<Void> renames =
        new FutureTask<>(() -> {
          for (int i = 0; i < 500; i++) {
            directory.rename("d" + i, "d" + (i + 1));
          }
          return null;
        });
    new Thread(renames).start();
    do {
      for (var file : open.entrySet()) {
        assertThat(read(file.getValue())).isEqualTo(file.getKey());
      }
    } while (!renames.isDone());
    renames.get();
  }

  private void evictAll() throws IOException {
    for (int i = 0; i < 3 * MAX_OPEN; i++) {
      write(directory, "other" + i);
      assertThat(pool.size()).isLessThanOrEqualTo(MAX_OPEN);
    }
  }

  private static LogFile write(Directory parent, String name) throws IOException {
    LogFile file = parent.open(name, Directory.OpenMode.READ_WRITE);
    file.write(StandardCharsets.UTF_8.encode(name), 0);
    return file;
  }

  private static String read(LogFile file) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(10);
    file.read(bytes, 0);
    return StandardCharsets.UTF_8.decode(bytes.flip()).toString();
  }
}
