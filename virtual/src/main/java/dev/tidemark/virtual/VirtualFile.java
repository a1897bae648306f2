package dev.tidemark.virtual;

import dev.tidemark.env.FileSlice;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** An open file of a {@link VirtualDisk}. */
final class VirtualFile implements LogFile {
  private final VirtualDisk disk;
  private final VirtualDirectory dir;
  private final String path;
  private final Inode inode;
  private final boolean writable;
  private final int incarnation;
  private boolean closed;
  private int reportedErrors;

  VirtualFile(VirtualDisk disk, VirtualDirectory dir, String path, Inode inode, boolean writable) {
    this.disk = disk;
    this.dir = dir;
    this.path = path;
    this.inode = inode;
    this.writable = writable;
    this.incarnation = disk.incarnation();
    this.reportedErrors = inode.writeBackErrors();
    disk.fileOpened();
  }

  @Override
  public String path() {
    return path;
  }

  private void requireOpen() throws IOException {
    dir.requireAlive();
    if (closed) {
      throw new IOException(path + " is closed");
    }
  }

  private boolean beforeChange(DiskFaults.Change kind) throws IOException {
    requireOpen();
    if (!writable) {
      throw new IOException(path + " is open for reading only");
    }
    return disk.faults().before(kind, path);
  }

  @Override
  public long size() throws IOException {
    requireOpen();
    return inode.size();
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    boolean fails = beforeChange(DiskFaults.Change.WRITE);
    disk.faults().spendOnAccess();
    inode.setModifiedMs(disk.wallMs());
    long free = Math.max(0, disk.freeBytes() + disk.faults().reserveBytesFor(path));
    long growth = position + source.remaining() - inode.size();
    if (fails || growth > free) {
      int part = disk.random().nextInt(source.remaining() + 1);
      int allowed = (int) Math.max(0, Math.min(part, source.remaining() - growth + free));
      source.limit(source.position() + allowed);
      inode.write(source, Math.toIntExact(position));
      if (!fails) {
        disk.faults().onOutOfSpace(path);
      }
      throw new IOException(
          path + (fails ? ": input/output error (injected)" : ": no space left on device"));
    }
    inode.write(source, Math.toIntExact(position));
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    requireOpen();
    disk.faults().spendOnAccess();
    return disk.read(inode, target, position);
  }

  @Override
  public boolean isResident(long position, int length) {
    int missPercent = disk.faults().cacheMissPercent();
    return missPercent == 0 || disk.random().nextInt(100) >= missPercent;
  }

  @Override
  public void truncate(long size) throws IOException {
    if (size < inode.size()) {
      beforeChange(DiskFaults.Change.TRUNCATE);
      inode.truncate(Math.toIntExact(size));
    }
  }

  @Override
  public void sync() throws IOException {
    disk.faults().spendOnSync(inode.unsyncedBytes());
    try {
      beforeChange(DiskFaults.Change.SYNC);
    } catch (IOException e) {
      if (disk.faults().failedSyncsDrop()) {
        inode.syncFailed();
        disk.onPagesDropped(path, inode);
      }
      throw e;
    }
    if (reportedErrors != inode.writeBackErrors()) {
      reportedErrors = inode.writeBackErrors();
      throw new IOException(path + ": input/output error (write-back failed)");
    }
    inode.sync();
  }

  @Override
  public FileSlice slice(long position, int length) throws IOException {
    requireOpen();
    if (position < 0 || length < 0 || position + length > inode.size()) {
      throw new IOException(
          path + " has " + inode.size() + " bytes, not " + length + " at " + position);
    }
    Slice slice = new Slice(position, length);
    disk.sliceTaken(slice, path);
    return slice;
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      disk.fileClosed(incarnation);
    }
  }

  /** A slice stays readable after its file is closed. */
  final class Slice implements FileSlice {
    private final long position;
    private final int length;
    private boolean isReleased;

    private Slice(long position, int length) {
      this.position = position;
      this.length = length;
    }

    @Override
    public int length() {
      return length;
    }

    @Override
    public int read(ByteBuffer target, int offset) {
      disk.faults().beforeUse();
      requireHeld();
      return readPages(target, offset);
    }

    /**
     * Reads the slice even after its release, as the kernel can while it is still sending the
     * pages.
     */
    int readPages(ByteBuffer target, int offset) {
      int wanted = Math.max(0, Math.min(target.remaining(), length - offset));
      ByteBuffer part = target.slice(target.position(), wanted);
      int read = disk.read(inode, part, position + offset);
      target.position(target.position() + read);
      return read;
    }

    @Override
    public void load() {
      disk.faults().beforeUse();
      requireHeld();
    }

    @Override
    public void release() {
      requireHeld();
      isReleased = true;
      disk.sliceReleased(this, incarnation);
    }

    private void requireHeld() {
      if (isReleased) {
        throw new AssertionError("A slice of " + path + " is used after its release");
      }
    }
  }
}
