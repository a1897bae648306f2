package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.Engine;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.Enumeration;
import java.util.HashMap;
import java.util.Map;
import java.util.jar.JarFile;
import java.util.zip.ZipEntry;
import org.jspecify.annotations.Nullable;

/**
 * Loads the engine and its dependencies from a prefix in the testkit's jar, so that a test can use
 * other versions of the same libraries. Only the testkit's own classes and the SLF4J API are shared
 * with the test, so the engine logs to the test's logging backend.
 */
final class EngineLoader extends ClassLoader {
  private static final String PREFIX = "tidemark-engine/";
  private static final String TESTKIT = "dev.tidemark.testkit.";
  private static final String TESTKIT_ENGINE = TESTKIT + "engine.";
  private static final String LOGGING = "org.slf4j.";

  /**
   * Hidden from the engine: Netty would register JFR events, which takes a tenth of the first
   * startup.
   */
  private static final String FLIGHT_RECORDER = "jdk.jfr.";

  static {
    registerAsParallelCapable();
  }

  private final ClassLoader testLoader;

  /**
   * Null if the testkit is not a jar file. Stays open until the JVM exits, like the class path's
   * jars.
   */
  private final @Nullable JarFile jar;

  /** The {@link RareClasses} by file, read on first use. */
  private final Map<String, Map<String, byte[]>> rare = new HashMap<>();

  private EngineLoader(ClassLoader testLoader) throws IOException {
    super("tidemark-engine", ClassLoader.getPlatformClassLoader());
    this.testLoader = testLoader;
    this.jar = ownJar();
  }

  private static @Nullable JarFile ownJar() throws IOException {
    CodeSource source = EngineLoader.class.getProtectionDomain().getCodeSource();
    if (source == null || !"file".equals(source.getLocation().getProtocol())) {
      return null;
    }
    Path file = Path.of(URI.create(source.getLocation().toString()));
    return Files.isRegularFile(file) ? new JarFile(file.toFile()) : null;
  }

  /** Holds the JVM's single engine. Its classes stay loaded for the next cluster. */
  private static final class Loaded {
    static final Engine ENGINE = load();
  }

  static Engine engine() {
    return Loaded.ENGINE;
  }

  private static Engine load() {
    ClassLoader testLoader = EngineLoader.class.getClassLoader();
    if (testLoader.getResource(PREFIX + "dev/tidemark/server/node/BrokerProcess.class") == null) {
      throw new IllegalStateException(
          "this tidemark-testkit contains no engine, because it is not the packaged jar; run 'mvn package' and use that jar");
    }
    try {
      EngineLoader loader = new EngineLoader(testLoader);
      StartClasses.loadAhead(loader.open(PREFIX + StartClasses.FILE), loader);
      return (Engine)
          loader.loadClass(Engine.IMPLEMENTATION).getDeclaredConstructor().newInstance();
    } catch (IOException | ReflectiveOperationException e) {
      throw new IllegalStateException("the engine in the tidemark-testkit jar cannot be used", e);
    }
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (isShared(name)) {
      return testLoader.loadClass(name);
    }
    if (name.startsWith(FLIGHT_RECORDER)) {
      throw new ClassNotFoundException(name + " is hidden from the engine");
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> known = findLoadedClass(name);
      if (known != null) {
        return known;
      }
      return isEngineClass(name) ? findClass(name) : super.loadClass(name, resolve);
    }
  }

  /**
   * Whether the name has one of the prefixes that most engine classes have. These skip the parent
   * loader, which has none of them and would throw a costly exception for each.
   */
  private static boolean isEngineClass(String name) {
    return name.startsWith("org.apache.kafka.")
        || name.startsWith("io.netty.")
        || name.startsWith("dev.tidemark.");
  }

  /** Defines a class from preloaded bytecode, unless it is already loaded. */
  void defineIfAbsent(String name, byte[] code) {
    synchronized (getClassLoadingLock(name)) {
      if (findLoadedClass(name) == null) {
        Class<?> _ = defineClass(name, code, 0, code.length);
      }
    }
  }

  private static boolean isShared(String name) {
    return name.startsWith(LOGGING)
        || (name.startsWith(TESTKIT) && !name.startsWith(TESTKIT_ENGINE));
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    String file = name.replace('.', '/') + ".class";
    String packed = RareClasses.fileOf(name);
    try (InputStream in =
        packed != null
            ? openRare(packed, name)
            : open(name.startsWith(TESTKIT) ? file : PREFIX + file)) {
      if (in == null) {
        throw new ClassNotFoundException(name + " is not part of the engine");
      }
      byte[] code = in.readAllBytes();
      return defineClass(name, code, 0, code.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name + " cannot be read from the testkit's jar", e);
    }
  }

  private synchronized @Nullable InputStream openRare(String packed, String name)
      throws IOException {
    Map<String, byte[]> classes = rare.get(packed);
    if (classes == null) {
      InputStream file = open(PREFIX + packed);
      classes = file == null ? Map.of() : RareClasses.read(file);
      rare.put(packed, classes);
    }
    byte[] code = classes.get(name);
    return code == null ? null : new ByteArrayInputStream(code);
  }

  /**
   * Reads directly from the jar if possible, which halves the time to load thousands of classes.
   */
  private @Nullable InputStream open(String file) throws IOException {
    if (jar == null) {
      return testLoader.getResourceAsStream(file);
    }
    ZipEntry entry = jar.getEntry(file);
    return entry == null ? null : jar.getInputStream(entry);
  }

  @Override
  protected @Nullable URL findResource(String name) {
    return testLoader.getResource(PREFIX + name);
  }

  @Override
  protected Enumeration<URL> findResources(String name) throws IOException {
    return testLoader.getResources(PREFIX + name);
  }
}
