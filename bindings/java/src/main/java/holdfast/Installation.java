package holdfast;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Finds the program to run: HOLDFAST_BIN, or the contents of the runtime jar. */
final class Installation {
  private static final List<String> PLATFORMS =
      List.of("linux-x64", "linux-arm64", "darwin-arm64", "darwin-x64", "win32-x64", "win32-arm64");

  private Installation() {}

  static synchronized List<String> controlCommand() {
    String program = System.getenv("HOLDFAST_BIN");
    if (program != null && !program.isEmpty()) return List.of(program, "control");
    String platform = Stream.concat(Stream.of(platform()), PLATFORMS.stream())
        .filter(each -> Installation.class.getResource("/holdfast-runtime/" + each + ".sha256") != null)
        .findFirst()
        .orElseThrow(() -> new HoldfastException("UNSUPPORTED", "Holdfast's runtime is not on the class path. Add the "
            + "dependency holdfast:holdfast-runtime with the classifier " + platform() + ", or set HOLDFAST_BIN."));
    String node = platform.startsWith("win") ? "node.exe" : "node";
    try (InputStream hash = Installation.class.getResourceAsStream("/holdfast-runtime/" + platform + ".sha256")) {
      Path folder = cache().resolve("runtime-" + new String(hash.readNBytes(16), UTF_8));
      if (!Files.isDirectory(folder)) unpack("/holdfast-runtime/" + platform + ".zip", folder, node);
      // Apart from Node, the runtime of any platform works everywhere.
      boolean isOwn = platform.equals(platform());
      if (!isOwn) Cluster.warn("Holdfast has no runtime jar for " + platform() + ", so it needs Node 26 on the PATH.");
      return List.of(isOwn ? folder.resolve(node).toString() : "node", folder.resolve("bin/holdfast.js").toString(), "control");
    } catch (IOException error) {
      throw new HoldfastException("FAILED", "Holdfast could not be unpacked into " + cache() + ": " + error
          + ". Set XDG_CACHE_HOME to a writable directory.", error);
    }
  }

  /** Returns Node's name for this platform, such as "darwin-arm64". */
  private static String platform() {
    return platform(System.getProperty("os.name"), System.getProperty("os.arch"), Path.of("/proc/self/maps"));
  }

  /** Alpine is "musl" and not "linux", because it cannot run a Node that needs glibc. */
  static String platform(String system, String processor, Path mappedFiles) {
    String os = usesMusl(mappedFiles) ? "musl" : system.toLowerCase(Locale.ROOT);
    String arch = processor.replaceAll("amd64|x86_64", "x64").replace("aarch64", "arm64");
    return (os.startsWith("mac") ? "darwin" : os.startsWith("windows") ? "win32" : os) + "-" + arch;
  }

  private static boolean usesMusl(Path mappedFiles) {
    try {
      return new String(Files.readAllBytes(mappedFiles), UTF_8).contains("/ld-musl-");
    } catch (IOException error) {
      // Only Linux has this file.
      return false;
    }
  }

  private static Path cache() {
    String chosen = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    Path base = chosen.isEmpty() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(chosen);
    return base.resolve("holdfast").toAbsolutePath().normalize();
  }

  /** Unpacks into a private folder and renames it, so that other JVMs never see half of the files. */
  private static void unpack(String resource, Path folder, String node) throws IOException {
    Path part = Files.createTempDirectory(Files.createDirectories(folder.getParent()), "part-");
    try (var zip = new ZipInputStream(Installation.class.getResourceAsStream(resource))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = part.resolve(entry.getName()).normalize();
        if (!file.startsWith(part)) throw new IOException("Invalid entry " + entry.getName());
        if (entry.isDirectory()) continue;
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
      if (!part.resolve(node).toFile().setExecutable(true)) throw new IOException(node + " is not executable");
      Files.move(part, folder);
    } catch (IOException error) {
      try (Stream<Path> files = Files.walk(part)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
      }
      // Another JVM may have been faster.
      if (!Files.isDirectory(folder)) throw error;
    }
  }
}
