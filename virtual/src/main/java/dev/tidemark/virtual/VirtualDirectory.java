package dev.tidemark.virtual;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A directory of a {@link VirtualDisk}, identified by path and valid for one incarnation of the
 * process.
 */
final class VirtualDirectory implements Directory {

  private final VirtualDisk disk;
  private final DirectoryInode root;
  private final String path;
  private final int incarnation;
  private final String[] pathNames;

  VirtualDirectory(VirtualDisk disk, DirectoryInode root, String path, int incarnation) {
    this.disk = disk;
    this.root = root;
    this.path = path;
    this.incarnation = incarnation;
    this.pathNames = path.split("/", -1);
  }

  @Override
  public String path() {
    return path.isEmpty() ? "/" : path;
  }

  private DirectoryInode resolve() throws IOException {
    requireAlive();
    disk.recordAccess(path);
    DirectoryInode dir = root;
    for (String name : pathNames) {
      if (!name.isEmpty()) {
        DirectoryInode next = dir.directoryIfAny(disk.spelling(dir, name));
        if (next == null) {
          throw new FileNotFoundException(path() + " does not exist");
        }
        dir = next;
      }
    }
    return dir;
  }

  private @Nullable DirectoryInode resolveIfExists() throws IOException {
    try {
      return resolve();
    } catch (FileNotFoundException e) {
      return null;
    }
  }

  void requireAlive() throws IOException {
    if (disk.incarnation() != incarnation) {
      throw new IOException(path() + " belongs to a process that ended");
    }
    disk.faults().use(path());
  }

  private Inode file(String name) throws IOException {
    Inode inode = resolve().fileIfAny(name);
    if (inode == null) {
      throw new FileNotFoundException(path + "/" + name + " does not exist");
    }
    return inode;
  }

  @Override
  public List<String> list() throws IOException {
    return resolve().names();
  }

  @Override
  public boolean exists(String name) throws IOException {
    DirectoryInode dir = resolveIfExists();
    return dir != null && dir.has(disk.spelling(dir, name));
  }

  @Override
  public boolean isDirectory(String name) throws IOException {
    DirectoryInode dir = resolveIfExists();
    return dir != null && dir.directoryIfAny(disk.spelling(dir, name)) != null;
  }

  @Override
  public Directory directory(String name) {
    return new VirtualDirectory(disk, root, path + "/" + name, incarnation);
  }

  @Override
  public void create() throws IOException {
    requireAlive();
    disk.onDirectoryOpened(path);
    DirectoryInode dir = root;
    for (int i = 1; i < pathNames.length; i++) {
      DirectoryInode next = dir.directoryIfAny(disk.spelling(dir, pathNames[i]));
      if (next == null) {
        disk.faults().before(DiskFaults.Change.CREATE, path);
        next = new DirectoryInode();
        dir.put(pathNames[i], next);
        if (i < pathNames.length - 1) {
          dir.sync();
        }
      }
      dir = next;
    }
  }

  @Override
  public LogFile open(String name, OpenMode mode) throws IOException {
    DirectoryInode dir = resolve();
    Inode inode = dir.fileIfAny(name);
    if (inode == null) {
      if (mode == OpenMode.READ) {
        throw new FileNotFoundException(path + "/" + name + " does not exist");
      }
      disk.faults().before(DiskFaults.Change.CREATE, path + "/" + name);
      inode = new Inode();
      dir.put(name, inode);
    }
    return new VirtualFile(disk, this, path + "/" + name, inode, mode == OpenMode.READ_WRITE);
  }

  @Override
  public long size(String name) throws IOException {
    return file(name).size();
  }

  @Override
  public long lastModifiedMs(String name) throws IOException {
    return file(name).modifiedMs();
  }

  @Override
  public void setLastModifiedMs(String name, long timeMs) throws IOException {
    file(name).setModifiedMs(timeMs);
  }

  @Override
  public byte[] readAll(String name) throws IOException {
    return file(name).content();
  }

  @Override
  public void writeAtomically(String name, byte[] content) throws IOException {
    String temporary = name + ".tmp";
    try (LogFile file = open(temporary, OpenMode.READ_WRITE)) {
      file.truncate(0);
      file.write(ByteBuffer.wrap(content), 0);
      file.sync();
    }
    rename(temporary, name);
    sync();
  }

  @Override
  public void rename(String oldName, String newName) throws IOException {
    DirectoryInode dir = resolve();
    String from = disk.spelling(dir, oldName);
    String to = disk.spelling(dir, newName);
    if (!dir.has(from)) {
      throw new FileNotFoundException(path + "/" + from + " does not exist");
    }
    DirectoryInode replaced = dir.directoryIfAny(to);
    if (replaced != null && !replaced.names().isEmpty()) {
      throw new DirectoryNotEmptyException(path + "/" + to);
    }
    disk.faults().before(DiskFaults.Change.RENAME, path + "/" + from);
    dir.rename(from, to);
  }

  @Override
  public void delete(String name) throws IOException {
    DirectoryInode dir = resolve();
    String found = disk.spelling(dir, name);
    if (dir.has(found)) {
      disk.faults().before(DiskFaults.Change.DELETE, path + "/" + name);
      dir.remove(found);
    }
  }

  @Override
  public void syncFile(String name) throws IOException {
    if (exists(name)) {
      try (LogFile file = open(name, OpenMode.READ_WRITE)) {
        file.sync();
      }
    }
  }

  @Override
  public void sync() throws IOException {
    DirectoryInode dir = resolve();
    disk.faults().before(DiskFaults.Change.SYNC_DIRECTORY, path());
    dir.sync();
  }

  @Override
  public long totalBytes() throws IOException {
    requireAlive();
    disk.faults().await(path());
    return disk.faults().capacityBytes();
  }

  @Override
  public void syncName() throws IOException {
    String parent = path.substring(0, Math.max(0, path.lastIndexOf('/')));
    new VirtualDirectory(disk, root, parent, incarnation).sync();
  }

  @Override
  public boolean syncAll(List<String> subdirectories, int separateSyncs) {
    if (!disk.sharesSyncs(separateSyncs)) {
      return false;
    }
    try {
      DirectoryInode dir = resolve();
      List<DirectoryInode> below = new ArrayList<>();
      for (String name : subdirectories) {
        below.add(new VirtualDirectory(disk, root, path + "/" + name, incarnation).resolve());
      }
      disk.faults().spendOnSync(below.stream().mapToLong(DirectoryInode::unsyncedBytes).sum());
      disk.faults().before(DiskFaults.Change.SYNC_DIRECTORY, path());
      dir.sync();
      below.forEach(DirectoryInode::syncAll);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public long usableBytes() throws IOException {
    requireAlive();
    disk.faults().await(path());
    return Math.max(0, disk.faults().capacityBytes() - disk.usedBytes());
  }

  @Override
  public String fileIdentity(String name) throws IOException {
    return "copy " + file(name).generation() + " of " + file(name).modifiedMs();
  }
}
