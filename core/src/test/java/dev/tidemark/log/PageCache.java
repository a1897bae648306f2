package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.FileSlice;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tracks which bytes of a directory's files are cached, and which reads would wait for a disk. */
public final class PageCache {
  private final Map<String, BitSet> evicted = new HashMap<>();
  private final List<LogFile> opened = new ArrayList<>();

  /** Reads and sent slices of evicted bytes. */
  public final List<String> coldReads = new ArrayList<>();

  public long loadedBytes;

  /** Whether loads throw instead of loading. */
  public boolean failsLoads;

  public Directory over(Directory directory) {
    return (Directory)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Directory.class},
            (proxy, method, arguments) -> {
              try {
                Object result = method.invoke(directory, arguments);
                return result instanceof LogFile file ? new CachedFile(file) : result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  /** Evicts all written bytes. The files must still be open. */
  public void evictAll() throws IOException {
    for (LogFile file : opened) {
      evicted.get(file.path()).set(0, (int) file.size());
    }
  }

  private final class CachedFile implements LogFile {
    private final LogFile file;
    private final BitSet cold;

    CachedFile(LogFile file) {
      this.file = file;
      this.cold = evicted.computeIfAbsent(file.path(), _ -> new BitSet());
      opened.add(file);
    }

    @Override
    public boolean isResident(long position, int length) {
      int first = cold.nextSetBit((int) position);
      return first < 0 || first >= position + length;
    }

    private void touch(long position, int length) {
      if (!isResident(position, length)) {
        coldReads.add("%s: %d bytes at %d".formatted(path(), length, position));
      }
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      touch(position, target.remaining());
      return file.read(target, position);
    }

    @Override
    public FileSlice slice(long position, int length) throws IOException {
      FileSlice slice = file.slice(position, length);
      return new FileSlice() {
        @Override
        public int length() {
          return length;
        }

        @Override
        public int read(ByteBuffer target, int offset) throws IOException {
          touch(position, length);
          return slice.read(target, offset);
        }

        @Override
        public void load() throws IOException {
          if (failsLoads) {
            throw new IOException("input/output error (injected)");
          }
          loadedBytes += length;
          cold.clear((int) position, (int) position + length);
        }

        @Override
        public void release() {
          slice.release();
        }
      };
    }

    @Override
    public String path() {
      return file.path();
    }

    @Override
    public long size() throws IOException {
      return file.size();
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      file.write(source, position);
    }

    @Override
    public void truncate(long size) throws IOException {
      file.truncate(size);
    }

    @Override
    public void sync() throws IOException {
      file.sync();
    }

    @Override
    public void close() throws IOException {
      opened.remove(file);
      file.close();
    }
  }
}
