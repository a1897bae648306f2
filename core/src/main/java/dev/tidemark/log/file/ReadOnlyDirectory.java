package dev.tidemark.log.file;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.util.List;

/** A directory in which files are opened for reading only, and every change fails. */
public record ReadOnlyDirectory(Directory directory) implements Directory {
  private IOException rejected() {
    return new IOException(path() + " is open for reading only");
  }

  @Override
  public String path() {
    return directory.path();
  }

  @Override
  public List<String> list() throws IOException {
    return directory.list();
  }

  @Override
  public boolean exists(String name) throws IOException {
    return directory.exists(name);
  }

  @Override
  public boolean isDirectory(String name) throws IOException {
    return directory.isDirectory(name);
  }

  @Override
  public Directory directory(String name) {
    return new ReadOnlyDirectory(directory.directory(name));
  }

  @Override
  public LogFile open(String name, OpenMode mode) throws IOException {
    return directory.open(name, OpenMode.READ);
  }

  @Override
  public long size(String name) throws IOException {
    return directory.size(name);
  }

  @Override
  public long lastModifiedMs(String name) throws IOException {
    return directory.lastModifiedMs(name);
  }

  @Override
  public void setLastModifiedMs(String name, long timeMs) throws IOException {
    throw rejected();
  }

  @Override
  public byte[] readAll(String name) throws IOException {
    return directory.readAll(name);
  }

  @Override
  public long totalBytes() throws IOException {
    return directory.totalBytes();
  }

  @Override
  public long usableBytes() throws IOException {
    return directory.usableBytes();
  }

  @Override
  public void create() throws IOException {
    throw rejected();
  }

  @Override
  public void writeAtomically(String name, byte[] content) throws IOException {
    throw rejected();
  }

  @Override
  public void rename(String from, String to) throws IOException {
    throw rejected();
  }

  @Override
  public void delete(String name) throws IOException {
    throw rejected();
  }

  @Override
  public void syncFile(String name) throws IOException {
    throw rejected();
  }

  @Override
  public void sync() throws IOException {
    throw rejected();
  }

  @Override
  public void syncName() throws IOException {
    throw rejected();
  }

  @Override
  public boolean syncAll(List<String> subdirectories, int separateSyncs) {
    return false;
  }
}
