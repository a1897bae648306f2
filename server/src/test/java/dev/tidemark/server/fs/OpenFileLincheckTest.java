package dev.tidemark.server.fs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.env.Directory;
import dev.tidemark.env.FileSlice;
import dev.tidemark.env.LogFile;
import dev.tidemark.race.Interleavings;
import dev.tidemark.server.Embedding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A file is read while its descriptor is evicted and its directory renamed. */
@Tag("nightly")
@Tag("random")
class OpenFileLincheckTest {
  private static final byte CONTENT = 42;

  @TempDir static Path root;

  @Test
  void everyReadSucceedsAndNoDescriptorStaysOpen() {
    Interleavings.stress(SharedFile.class, Model.class);
  }

  public static final class SharedFile {
    private final DescriptorPool pool = new DescriptorPool(2);
    private final Path home = Files.createTempDirectory(root, "");
    private final Directory directory =
        new FileDirectory(home, new OpenFiles(Embedding.NONE, pool));
    private final LogFile file;
    private int renames;

    public SharedFile() throws IOException {
      directory.directory("0").create();
      file = directory.directory("0").open("file", Directory.OpenMode.READ_WRITE);
      file.write(ByteBuffer.wrap(new byte[] {CONTENT}), 0);
    }

    @Operation
    public byte readSlice() throws IOException {
      ByteBuffer bytes = ByteBuffer.allocate(1);
      FileSlice slice = file.slice(0, 1);
      slice.read(bytes, 0);
      slice.release();
      return bytes.get(0);
    }

    @Operation
    public byte evictAndRead() throws IOException {
      boolean _ = pool.shed();
      return readSlice();
    }

    @Operation(nonParallelGroup = "owner")
    public void evictAndRename() throws IOException {
      boolean _ = pool.shed();
      directory.rename("" + renames, "" + ++renames);
    }

    @Validate
    public void close() throws IOException {
      file.close();
      assertEquals(0, pool.size());
      FileTrees.delete(home);
    }
  }

  public static final class Model {
    public byte readSlice() {
      return CONTENT;
    }

    public byte evictAndRead() {
      return CONTENT;
    }

    public void evictAndRename() {}
  }
}
