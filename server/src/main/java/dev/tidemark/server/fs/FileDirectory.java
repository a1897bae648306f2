package dev.tidemark.server.fs;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.server.Embedding;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** A directory of the file system. Thread-safe. */
public final class FileDirectory implements Directory {
  private static final String TEMPORARY_SUFFIX = ".tmp";

  /** Only the text is kept, since a {@link Path} would double it for every partition. */
  private final String path;

  /**
   * The top directory, from which this one was obtained through {@link #directory}; this directory
   * itself if it is the top.
   */
  private final Path root;

  /** Shared by all directories with the same root. */
  private final OpenFiles openFiles;

  /** The directory need not exist. */
  public FileDirectory(Path path) {
    this(path, new OpenFiles(Embedding.NONE));
  }

  FileDirectory(Path path, OpenFiles openFiles) {
    this.root = path.toAbsolutePath().normalize();
    this.path = root.toString();
    this.openFiles = openFiles;
  }

  private FileDirectory(FileDirectory parent, String name) {
    this.path = parent.resolve(name).toString();
    this.root = parent.root;
    this.openFiles = parent.openFiles;
  }

  @Override
  public String path() {
    return path;
  }

  private Path location() {
    return root.getFileSystem().getPath(path);
  }

  @Override
  public List<String> list() throws IOException {
    try {
      return openFiles.retrying(location(), this::readNames);
    } catch (IOException e) {
      throw FileOperationException.of("list", location(), e);
    }
  }

  private List<String> readNames() throws IOException {
    List<String> names = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(location())) {
      for (Path entry : entries) {
        names.add(entry.getFileName().toString());
      }
    }
    Collections.sort(names);
    return names;
  }

  @Override
  public boolean exists(String name) {
    return Files.exists(resolve(name));
  }

  @Override
  public boolean isDirectory(String name) {
    return Files.isDirectory(resolve(name));
  }

  @Override
  public Directory directory(String name) {
    return new FileDirectory(this, name);
  }

  @Override
  public void create() throws IOException {
    try {
      createParent();
      openFiles.retrying(location(), () -> FileAccess.createDirectories(location()));
    } catch (IOException e) {
      throw FileOperationException.of("create the directory", location(), e);
    }
  }

  private void createParent() throws IOException {
    Path parent = location().getParent();
    if (parent != null && Files.notExists(parent, LinkOption.NOFOLLOW_LINKS)) {
      FileDirectory missing = new FileDirectory(parent, openFiles);
      missing.create();
      missing.syncName();
    }
  }

  @Override
  public LogFile open(String name, OpenMode mode) throws IOException {
    Path file = resolve(name);
    try {
      return new ChannelLogFile(OpenFile.open(file, mode, openFiles));
    } catch (IOException e) {
      throw FileOperationException.of("open", file, e);
    }
  }

  @Override
  public long size(String name) throws IOException {
    Path file = resolve(name);
    try {
      return Files.size(file);
    } catch (IOException e) {
      throw FileOperationException.of("measure", file, e);
    }
  }

  @Override
  public long lastModifiedMs(String name) throws IOException {
    Path file = resolve(name);
    try {
      return Files.getLastModifiedTime(file).toMillis();
    } catch (IOException e) {
      throw FileOperationException.of("examine", file, e);
    }
  }

  @Override
  public void setLastModifiedMs(String name, long timeMs) throws IOException {
    Path file = resolve(name);
    try {
      Files.setLastModifiedTime(file, FileTime.fromMillis(timeMs));
    } catch (IOException e) {
      throw FileOperationException.of("set the time of", file, e);
    }
  }

  @Override
  public String fileIdentity(String name) throws IOException {
    Path file = resolve(name);
    if (!file.getFileSystem().supportedFileAttributeViews().contains("unix")) {
      return "";
    }
    try {
      // Use the change time, which no copying tool can preserve. Inode numbers would not work,
      // since they are reused at once.
      return Files.getAttribute(file, "unix:ctime").toString();
    } catch (IOException e) {
      throw FileOperationException.of("examine", file, e);
    }
  }

  @Override
  public byte[] readAll(String name) throws IOException {
    Path file = resolve(name);
    try {
      return openFiles.retrying(location(), () -> Files.readAllBytes(file));
    } catch (IOException e) {
      throw FileOperationException.of("read", file, e);
    }
  }

  @Override
  public void writeAtomically(String name, byte[] content) throws IOException {
    Path target = resolve(name);
    Path temporary = resolve(name + TEMPORARY_SUFFIX);
    try {
      try (FileChannel channel =
          openFiles.retrying(
              temporary,
              () ->
                  FileAccess.open(
                      temporary,
                      StandardOpenOption.WRITE,
                      StandardOpenOption.CREATE,
                      StandardOpenOption.TRUNCATE_EXISTING))) {
        ByteBuffer source = ByteBuffer.wrap(content);
        while (source.hasRemaining()) {
          openFiles.retrying(temporary, () -> channel.write(source));
        }
        openFiles.sync(temporary, channel);
      }
      openFiles.move(root, temporary, target);
    } catch (IOException e) {
      throw FileOperationException.of("write", target, e);
    }
    sync();
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Path source = resolve(from);
    Path target = resolve(to);
    try {
      openFiles.move(root, source, target);
    } catch (IOException e) {
      throw FileOperationException.of("rename to " + target.getFileName(), source, e);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    Path victim = resolve(name);
    try {
      openFiles.delete(root, victim);
    } catch (IOException e) {
      throw FileOperationException.of("delete", victim, e);
    }
  }

  /** Deletes a file, or a directory with its contents. Has no effect if the path does not exist. */
  public static void deleteAll(Path victim) throws IOException {
    try {
      WindowsFiles.whenUnused(victim, () -> FileTrees.delete(victim));
    } catch (IOException e) {
      throw FileOperationException.of("delete", victim, e);
    }
  }

  @Override
  public void syncFile(String name) throws IOException {
    Path file = resolve(name);
    StandardOpenOption access = // Windows can sync only a file that is open for writing
        WindowsFiles.isOnWindows(file) ? StandardOpenOption.WRITE : StandardOpenOption.READ;
    try (FileChannel channel = openFiles.retrying(file, () -> FileChannel.open(file, access))) {
      openFiles.sync(file, channel);
    } catch (NoSuchFileException e) {
      return; // a deleted file needs no sync
    } catch (IOException e) {
      throw FileOperationException.of("sync", file, e);
    }
  }

  @Override
  public void sync() throws IOException {
    try {
      openFiles.syncDirectory(location());
    } catch (IOException e) {
      throw FileOperationException.of("sync the directory", location(), e);
    }
  }

  @Override
  public void syncName() throws IOException {
    Path parent = location().getParent();
    // Above the top, the user may have no access, or the file system may be read-only.
    if (parent != null
        && (!location().equals(root) || (Files.isReadable(parent) && Files.isWritable(parent)))) {
      new FileDirectory(parent, openFiles).sync();
    }
  }

  @Override
  public long totalBytes() throws IOException {
    try {
      return Files.getFileStore(location()).getTotalSpace();
    } catch (IOException e) {
      throw FileOperationException.of("examine the volume of", location(), e);
    }
  }

  @Override
  public boolean syncAll(List<String> subdirectories, int separateSyncs) {
    return openFiles.syncAll(location(), subdirectories, separateSyncs);
  }

  /**
   * Syncs the volume of a tree that a command has just written. Returns false if each file must be
   * synced instead.
   */
  public static boolean syncVolumeOf(Path tree) {
    try (VolumeSync volume = VolumeSync.open(tree)) {
      return volume != null && volume.trySync(List.of(), Integer.MAX_VALUE);
    }
  }

  @Override
  public long usableBytes() throws IOException {
    try {
      // Prefer java.io.File, which needs no descriptor. It reports a failure only as a size of 0,
      // so then ask the file store.
      File volume = location().toFile();
      return volume.getTotalSpace() > 0
          ? volume.getUsableSpace()
          : Files.getFileStore(location()).getUsableSpace();
    } catch (IOException e) {
      throw FileOperationException.of("examine the volume of", location(), e);
    }
  }

  private Path resolve(String name) {
    if (name.isEmpty() || name.indexOf('/') >= 0 || name.equals(".") || name.equals("..")) {
      throw new IllegalArgumentException(
          "'" + name + "' is not a valid name for an entry of " + path);
    }
    return location().resolve(name);
  }
}
