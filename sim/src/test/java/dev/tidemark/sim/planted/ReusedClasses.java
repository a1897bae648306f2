package dev.tidemark.sim.planted;

import java.io.File;
import java.io.IOException;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import net.bytebuddy.agent.ByteBuddyAgent;

/**
 * Plants one bug after another in the same copy of Tidemark's classes, by redefining the changed
 * ones. The rest keep their compiled code, whereas a new copy needs the time of about twenty seeds
 * to warm up. Static initializers do not run again.
 */
final class ReusedClasses {
  private static final String CLASS = ".class";

  private final Instrumentation instrumentation = ByteBuddyAgent.install();
  private final Path emptyDirectory;
  private PlantedClasses classes;

  interface Trial<T> {
    T run(PlantedClasses classes) throws Exception;
  }

  ReusedClasses(Path emptyDirectory) {
    this.emptyDirectory = emptyDirectory;
    this.classes = new PlantedClasses(emptyDirectory);
  }

  <T> T withoutBug(Trial<T> trial) throws Exception {
    return trial.run(classes);
  }

  /** Runs the trial with the class files in {@code changed}, and then restores the originals. */
  <T> T withBug(Path changed, Trial<T> trial) throws Exception {
    List<ClassDefinition> planted = new ArrayList<>();
    List<ClassDefinition> originals = new ArrayList<>();
    try {
      for (Path file : classFiles(changed)) {
        String name = changed.relativize(file).toString().replace(File.separatorChar, '.');
        name = name.substring(0, name.length() - CLASS.length());
        Class<?> type = Class.forName(name, true, classes);
        byte[] bytes = Files.readAllBytes(file);
        byte[] original = classes.bytesOf(name);
        if (!Arrays.equals(bytes, original)) {
          planted.add(new ClassDefinition(type, bytes));
          originals.add(new ClassDefinition(type, original));
        }
      }
      instrumentation.redefineClasses(planted.toArray(ClassDefinition[]::new));
    } catch (UnsupportedOperationException | ClassNotFoundException addsOrRemovesMembers) {
      return trial.run(new PlantedClasses(changed));
    }
    try {
      return trial.run(classes);
    } finally {
      try {
        instrumentation.redefineClasses(originals.toArray(ClassDefinition[]::new));
      } catch (UnsupportedOperationException e) {
        // The JVM may reject the second redefinition of some classes.
        classes = new PlantedClasses(emptyDirectory);
      }
    }
  }

  private static List<Path> classFiles(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(CLASS)).toList();
    }
  }
}
