package dev.tidemark.log.cleaner;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.util.List;

/**
 * A view of a partition directory that appends {@code .cleaned} to file names. The cleaner writes
 * new segments through it.
 */
final class CleanedDirectory implements Directory {
  private final Directory dir;

  CleanedDirectory(Directory dir) {
    this.dir = dir;
  }

  private static String cleaned(String name) {
    return name + FileNames.CLEANED;
  }

  @Override
  public String path() {
    return dir.path();
  }

  @Override
  public List<String> list() throws IOException {
    return dir.list();
  }

  @Override
  public boolean exists(String name) throws IOException {
    return dir.exists(cleaned(name));
  }

  @Override
  public boolean isDirectory(String name) throws IOException {
    return dir.isDirectory(cleaned(name));
  }

  @Override
  public Directory directory(String name) {
    return dir.directory(cleaned(name));
  }

  @Override
  public void create() throws IOException {
    dir.create();
  }

  @Override
  public LogFile open(String name, OpenMode mode) throws IOException {
    return dir.open(cleaned(name), mode);
  }

  @Override
  public long size(String name) throws IOException {
    return dir.size(cleaned(name));
  }

  @Override
  public long lastModifiedMs(String name) throws IOException {
    return dir.lastModifiedMs(cleaned(name));
  }

  @Override
  public void setLastModifiedMs(String name, long timeMs) throws IOException {
    dir.setLastModifiedMs(cleaned(name), timeMs);
  }

  @Override
  public byte[] readAll(String name) throws IOException {
    return dir.readAll(cleaned(name));
  }

  @Override
  public void writeAtomically(String name, byte[] content) throws IOException {
    dir.writeAtomically(cleaned(name), content);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    dir.rename(cleaned(from), to);
  }

  @Override
  public void delete(String name) throws IOException {
    dir.delete(cleaned(name));
  }

  @Override
  public void syncFile(String name) throws IOException {
    dir.syncFile(cleaned(name));
  }

  @Override
  public void syncName() throws IOException {
    dir.syncName();
  }

  @Override
  public boolean syncAll(List<String> subdirectories, int separateSyncs) {
    return dir.syncAll(subdirectories, separateSyncs);
  }

  @Override
  public void sync() throws IOException {
    dir.sync();
  }

  @Override
  public long totalBytes() throws IOException {
    return dir.totalBytes();
  }

  @Override
  public long usableBytes() throws IOException {
    return dir.usableBytes();
  }
}
