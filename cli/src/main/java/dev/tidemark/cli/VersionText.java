package dev.tidemark.cli;

import dev.tidemark.server.Version;
import picocli.CommandLine.IVersionProvider;

/** Provides the output of {@code --version}. */
final class VersionText implements IVersionProvider {
  @Override
  public String[] getVersion() {
    return new String[] {"tidemark " + Version.current()};
  }
}
