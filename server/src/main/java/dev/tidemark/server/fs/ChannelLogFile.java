package dev.tidemark.server.fs;

import dev.tidemark.env.FileSlice;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** A log file over a file channel; reads and writes are positional and keep no file pointer. */
final class ChannelLogFile implements LogFile {
  private final OpenFile file;

  private final boolean holdsRecords;
  private volatile boolean closed;

  ChannelLogFile(OpenFile file) {
    this.file = file;
    this.holdsRecords = DiskReserve.holdsRecords(file.path());
  }

  @Override
  public String path() {
    return file.path().toString();
  }

  @Override
  public long size() throws IOException {
    return file.use("measure", FileChannel::size);
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    long start = position - source.position();
    long end = position + source.remaining();
    file.use(
        "write to",
        channel -> {
          while (source.hasRemaining()) {
            writeSome(channel, source, start + source.position());
          }
          return 0;
        });
    file.resident().onWritten(position, end, System.nanoTime());
  }

  private void writeSome(FileChannel channel, ByteBuffer source, long position) throws IOException {
    if (holdsRecords) {
      channel.write(source, position);
    } else {
      file.files().retrying(file.path(), () -> channel.write(source, position));
    }
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    return readFully(file, target, position);
  }

  static int readFully(OpenFile file, ByteBuffer target, long position) throws IOException {
    return (int)
        file.use(
            "read",
            channel -> {
              int total = 0;
              while (target.hasRemaining()) {
                int count = channel.read(target, position + total);
                if (count < 0) {
                  break;
                }
                total += count;
              }
              return total;
            });
  }

  @Override
  public boolean isResident(long position, int length) {
    return file.resident().contains(position, position + length, System.nanoTime());
  }

  @Override
  public void truncate(long size) throws IOException {
    file.beforeTruncation(size);
    file.use("truncate", channel -> channel.truncate(size).size());
  }

  @Override
  public void sync() throws IOException {
    file.use(
        "sync",
        channel -> {
          file.files().sync(file.path(), channel);
          return 0;
        });
  }

  @Override
  public FileSlice slice(long position, int length) {
    if (closed) {
      throw new IllegalStateException(file.path() + " is closed and cannot be sliced");
    }
    file.retain();
    return new ChannelSlice(file, position, length);
  }

  @Override
  public void close() throws IOException {
    if (!closed) {
      closed = true;
      file.release();
    }
  }
}
