package dev.tidemark.log.file;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.util.List;

/** A directory that may have to do some work before it passes a call on to another. */
public abstract class ForwardingDirectory implements Directory {
  public final Directory dir;

  public ForwardingDirectory(Directory dir) {
    this.dir = dir;
  }

  /** Returns {@link #dir}, ready for any call. */
  protected abstract Directory ready() throws IOException;

  /** Returns {@link #dir}, ready to open or inspect this entry. */
  Directory readyFor(String name) throws IOException {
    return ready();
  }

  @Override
  public String path() {
    return dir.path();
  }

  @Override
  public Directory directory(String name) {
    return dir.directory(name);
  }

  @Override
  public void create() throws IOException {
    dir.create();
  }

  @Override
  public boolean exists(String name) throws IOException {
    return readyFor(name).exists(name);
  }

  @Override
  public boolean isDirectory(String name) throws IOException {
    return readyFor(name).isDirectory(name);
  }

  @Override
  public List<String> list() throws IOException {
    return ready().list();
  }

  @Override
  public LogFile open(String name, OpenMode mode) throws IOException {
    return readyFor(name).open(name, mode);
  }

  @Override
  public long size(String name) throws IOException {
    return readyFor(name).size(name);
  }

  @Override
  public long lastModifiedMs(String name) throws IOException {
    return readyFor(name).lastModifiedMs(name);
  }

  @Override
  public void setLastModifiedMs(String name, long timeMs) throws IOException {
    readyFor(name).setLastModifiedMs(name, timeMs);
  }

  @Override
  public String fileIdentity(String name) throws IOException {
    return readyFor(name).fileIdentity(name);
  }

  @Override
  public byte[] readAll(String name) throws IOException {
    return readyFor(name).readAll(name);
  }

  @Override
  public void writeAtomically(String name, byte[] content) throws IOException {
    ready().writeAtomically(name, content);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    ready().rename(from, to);
  }

  @Override
  public void delete(String name) throws IOException {
    ready().delete(name);
  }

  @Override
  public void syncFile(String name) throws IOException {
    ready().syncFile(name);
  }

  @Override
  public void sync() throws IOException {
    ready().sync();
  }

  @Override
  public void syncName() throws IOException {
    ready().syncName();
  }

  @Override
  public long totalBytes() throws IOException {
    return ready().totalBytes();
  }

  @Override
  public boolean syncAll(List<String> subdirectories, int separateSyncs) {
    return false; // only a sync of its own can report that the directory is not ready
  }

  @Override
  public long usableBytes() throws IOException {
    return ready().usableBytes();
  }
}
