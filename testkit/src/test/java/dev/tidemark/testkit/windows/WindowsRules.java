package dev.tidemark.testkit.windows;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileTime;
import java.nio.file.spi.FileSystemProvider;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Makes this JVM's file system as strict as that of Windows. Name the class in the system property
 * {@code java.nio.file.spi.DefaultFileSystemProvider}.
 *
 * <p>It has no POSIX attributes and no file keys. In a cluster's directory it ignores case, and
 * rejects reserved names, opening a directory, and renaming, replacing or deleting an open file or
 * a directory above one. Recent versions of Windows allow some of that.
 */
public final class WindowsRules extends FileSystemProvider {
  private static final String CLUSTERS = "/tidemark-test-";
  private static final Pattern RESERVED =
      Pattern.compile("(?i).*[<>:\"|?*\\\\].*|.*[. ]|(con|prn|aux|nul|com\\d|lpt\\d)(\\..*)?");

  private final FileSystemProvider real;
  private final WrappedFileSystem system;
  private final Map<FileChannel, Path> open = new ConcurrentHashMap<>();

  public WindowsRules(FileSystemProvider real) {
    this.real = real;
    this.system = new WrappedFileSystem(this, real.getFileSystem(URI.create("file:///")));
  }

  private static boolean isOfCluster(Path path) {
    return path.toString().contains(CLUSTERS);
  }

  /** The machine's path, spelled as its existing entries are. */
  private Path find(Path given) throws IOException {
    Path path = WrappedPath.real(given);
    if (!isOfCluster(path) || Files.exists(path)) {
      return path;
    }
    String name = path.getFileName().toString();
    if (RESERVED.matcher(name).matches()) {
      throw new InvalidPathException(path.toString(), "Windows forbids this name");
    }
    Path parent = find(path.getParent());
    String[] siblings = new File(parent.toString()).list();
    return parent.resolve(
        Stream.of(siblings == null ? new String[0] : siblings)
            .filter(name::equalsIgnoreCase)
            .findAny()
            .orElse(name));
  }

  private Path findClosed(Path given) throws IOException {
    Path path = find(given);
    open.keySet().removeIf(channel -> !channel.isOpen());
    for (Path file : open.values()) {
      if (file.startsWith(path)) {
        throw new AccessDeniedException(path.toString(), file.toString(), "it is open");
      }
    }
    return path;
  }

  @Override
  public FileChannel newFileChannel(
      Path given, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    Path path = find(given);
    if (Files.isDirectory(path)) {
      throw new AccessDeniedException(path.toString());
    }
    FileChannel channel = real.newFileChannel(path, options, attributes);
    if (isOfCluster(path)) {
      open.put(channel, path);
    }
    return channel;
  }

  @Override
  public SeekableByteChannel newByteChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return newFileChannel(path, options, attributes);
  }

  @Override
  public void delete(Path path) throws IOException {
    real.delete(findClosed(path));
  }

  @Override
  public void move(Path source, Path target, CopyOption... options) throws IOException {
    real.move(findClosed(source), findClosed(target), options);
  }

  @Override
  public void copy(Path source, Path target, CopyOption... options) throws IOException {
    real.copy(find(source), findClosed(target), options);
  }

  @Override
  public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
    real.createDirectory(find(path), attributes);
  }

  @Override
  public DirectoryStream<Path> newDirectoryStream(
      Path directory, DirectoryStream.Filter<? super Path> filter) throws IOException {
    DirectoryStream<Path> entries =
        real.newDirectoryStream(find(directory), entry -> filter.accept(system.wrap(entry)));
    return new DirectoryStream<>() {
      @Override
      public Iterator<Path> iterator() {
        return StreamSupport.stream(entries.spliterator(), false).map(system::wrap).iterator();
      }

      @Override
      public void close() throws IOException {
        entries.close();
      }
    };
  }

  @Override
  public <A extends BasicFileAttributes> A readAttributes(
      Path path, Class<A> type, LinkOption... options) throws IOException {
    if (type != BasicFileAttributes.class) {
      throw new UnsupportedOperationException(type.getName());
    }
    BasicFileAttributes all = real.readAttributes(find(path), type, options);
    return type.cast(
        new WithoutKey(
            all.lastModifiedTime(),
            all.lastAccessTime(),
            all.creationTime(),
            all.isRegularFile(),
            all.isDirectory(),
            all.isSymbolicLink(),
            all.isOther(),
            all.size(),
            null));
  }

  private record WithoutKey(
      FileTime lastModifiedTime,
      FileTime lastAccessTime,
      FileTime creationTime,
      boolean isRegularFile,
      boolean isDirectory,
      boolean isSymbolicLink,
      boolean isOther,
      long size,
      Object fileKey)
      implements BasicFileAttributes {}

  @Override
  public Map<String, Object> readAttributes(Path path, String names, LinkOption... options) {
    throw new UnsupportedOperationException(names);
  }

  @Override
  public void setAttribute(Path path, String name, Object value, LinkOption... options) {
    throw new UnsupportedOperationException(name);
  }

  @Override
  public <V extends FileAttributeView> V getFileAttributeView(
      Path path, Class<V> type, LinkOption... options) {
    return type == BasicFileAttributeView.class
        ? real.getFileAttributeView(WrappedPath.real(path), type, options)
        : null;
  }

  @Override
  public void checkAccess(Path path, AccessMode... modes) throws IOException {
    real.checkAccess(find(path), modes);
  }

  @Override
  public boolean isSameFile(Path one, Path other) throws IOException {
    return real.isSameFile(find(one), find(other));
  }

  @Override
  public boolean isHidden(Path path) {
    return false;
  }

  @Override
  public FileStore getFileStore(Path path) throws IOException {
    return real.getFileStore(find(path));
  }

  @Override
  public String getScheme() {
    return real.getScheme();
  }

  @Override
  public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileSystem getFileSystem(URI uri) {
    return system;
  }

  @Override
  public Path getPath(URI uri) {
    return system.wrap(WrappedPath.real(real.getPath(uri)));
  }
}
