import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { read } from "../house/source.ts";
import { CACHE } from "../support/tools.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { quarkusPom, springPom } from "./maven-projects.ts";
import { blocksOf, UserProject, unlessOnLinux } from "./user-project.ts";

/** The tests install the jars here, instead of in the developer's own repository. */
const REPOSITORY = join(CACHE, "maven");
const CLASSES = [
  "Billing",
  "Shop",
  "Holds",
  "Order",
  "Binding",
  "ControlProcess",
  "Isolation",
  "DirtyContext",
  "Values",
  "Compose",
].map((name) => `${name}Test`);
const forThisMachine = (text: string): string => text.replaceAll("linux-x64", `linux-${process.arch}`);

const EMBEDDED_KAFKA = ["spring-kafka", "spring-kafka-test"].map((name) => `org.springframework.kafka:${name}`);
const SWITCHED = [
  ...EMBEDDED_KAFKA,
  "org.apache.kafka:kafka-streams",
  "org.springframework.boot:spring-boot-testcontainers",
];
const BINDER = "org.springframework.cloud:spring-cloud-stream-binder-kafka";
const SWITCHED_CLASSES = ["EmbeddedTest", "WithoutContextTest", "ContainerTest", "RedirectTest"];

describe("the jars, installed with Maven", { skip: unlessOnLinux }, () => {
  const [build, runTests, installFiles] = blocksOf("junit", "sh").map(forThisMachine);
  let project: UserProject;

  before(async () => {
    project = new UserProject();
    const { MAVEN_OPTS = "", JAVA_TOOL_OPTIONS = "" } = process.env;
    Object.assign(project.environment, {
      MAVEN_OPTS: `${MAVEN_OPTS} -Dmaven.repo.local=${REPOSITORY}`,
      JAVA_TOOL_OPTIONS: `${JAVA_TOOL_OPTIONS} -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData`,
      // No test may reach the developer's Docker.
      DOCKER_HOST: `unix://${project.folder}/no-docker.sock`,
      XDG_CACHE_HOME: join(project.folder, "cache"),
    });
    await project.run(build);
    project.writeExamples(blocksOf("junit", "java"));
    project.copyExample("junit/src", "src");
    project.write("src/test/java/shop/HoldsTest.java", read("test/bindings/holds/HoldsTest.java"));
    project.write("src/test/java/shop/OrderTest.java", read("test/bindings/order/OrderTest.java"));
    // One run of Maven serves both the guide and the binding's own tests.
    await project.run("cp -R ../bindings/java/src/test src; cp ../bindings/*.json ..");
  });
  after(() => project?.close());

  async function assertTestsPass(options = "", classes = CLASSES): Promise<string> {
    const output = await project.run(
      `mvn --batch-mode --no-transfer-progress test -Dlogging.level.root=warn ${options}`,
    );
    for (const name of classes) assert.match(output, new RegExp(`Tests run: [1-9].* in \\w+\\.${name}`));
    return output;
  }

  test("the guide's first test passes in the example project", async () => {
    project.write("first/pom.xml", read("examples/junit/pom.xml"));
    project.write("first/src/test/java/shop/FirstTest.java", blocksOf("junit", "java")[0]);
    assert.match(await project.run(`cd first; ${runTests}`), /Tests run: 1, Failures: 0, Errors: 0, Skipped: 0/);
  });

  test("the sources and Javadoc are installed with the extension", async () => {
    const list = (kind: string) => `jar --list --file ${REPOSITORY}/holdfast/holdfast-junit/*/*-${kind}.jar`;
    assert.match(await project.run(list("sources")), /^holdfast\/Cluster.java$/m);
    assert.match(await project.run(list("javadoc")), /^holdfast\/Cluster.html$/m);
  });

  test("the runtime has the POM that Gradle needs", async () => {
    assert.match(await project.run(`cat ${REPOSITORY}/holdfast/holdfast-runtime/*/*.pom`), /<packaging>pom</);
  });

  test("the built jars can be installed without the clone", { skip: unlessAllVariants }, async () => {
    // As the guide says, the jar for Quarkus is installed like the extension. A later test needs it.
    const install = installFiles + installFiles.split("\n")[0].replaceAll("holdfast-junit", "holdfast-quarkus");
    await project.run(`rm -r ${REPOSITORY}/holdfast; mkdir other; cp -R vendor other; cd other; ${install}`);
    assert.match(await project.run(`cd first; ${runTests}`), /BUILD SUCCESS/);
  });

  test("the guide's examples and the binding's own tests pass with Spring Boot 3 and JUnit 5", async () => {
    project.write("pom.xml", springPom("3.5.6", "org.springframework.kafka:spring-kafka"));
    const output = await assertTestsPass();
    assert.match(output, /num.partition\b.*did you mean num.partitions\?/);
    assert.match(output, /Client "a" .* version 1 of Produce/);
    assert.match(output, /DirtyContextTest: .* the changes of @BeforeAll are lost/);
  });

  test("the extension works without Spring on the class path", { skip: unlessAllVariants }, async () => {
    const spring = ["test", "context", "beans", "core"].map((name) => `org.springframework:spring-${name}`);
    await assertTestsPass(`-Dtest=BillingTest -Dmaven.test.dependency.excludes=${spring}`, ["BillingTest"]);
  });

  test("the same tests pass with Spring Boot 4 and JUnit 6", { skip: unlessAllVariants }, async () => {
    project.write("pom.xml", springPom("4.2.1", "org.springframework.boot:spring-boot-starter-kafka"));
    await assertTestsPass();
  });

  test("JUnit 5.11 runs the guide's tests, and rejects concurrent ones", { skip: unlessAllVariants }, async () => {
    project.write("pom.xml", springPom("3.5.6", "org.springframework.kafka:spring-kafka"));
    const old = "-Djunit-jupiter.version=5.11.4 -Dmaven.test.failure.ignore -Dtest=BillingTest,IsolationTest";
    const output = await assertTestsPass(old, []);
    assert.match(output, /Tests run: 5, Failures: 0, Errors: 0, .* in shop.BillingTest/);
    assert.match(output, /Remove @Execution\(CONCURRENT\), or use JUnit 5.12/);
  });

  async function assertSwitchedTestsPass(folder: string, pom: string, classes: string[]): Promise<void> {
    project.write(`${folder}/pom.xml`, pom);
    project.write(
      `${folder}/src/main/resources/application.properties`,
      read("test/bindings/switching/application.properties"),
    );
    for (const name of classes)
      project.write(`${folder}/src/test/java/switched/${name}.java`, read(`test/bindings/switching/${name}.java`));
    await assertTestsPass(`--file ${folder}`, classes);
  }

  test("switched tests pass with Spring Boot 3 and Testcontainers 1", async () => {
    const pom = springPom("3.5.6", ...SWITCHED, `${BINDER}:4.3.0`, "org.testcontainers:junit-jupiter");
    await assertSwitchedTestsPass("boot-3", pom, SWITCHED_CLASSES);
  });

  test("switched tests pass with Spring Boot 4 and Testcontainers 2", { skip: unlessAllVariants }, async () => {
    const own = [
      "org.springframework.boot:spring-boot-starter-kafka",
      "org.testcontainers:testcontainers-junit-jupiter",
    ];
    await assertSwitchedTestsPass(
      "boot-4",
      springPom("4.2.1", ...SWITCHED, `${BINDER}:5.1.1`, ...own),
      SWITCHED_CLASSES,
    );
  });

  test("switched tests pass with Spring Boot 3.0, whose broker is a class", { skip: unlessAllVariants }, async () => {
    await assertSwitchedTestsPass("boot-3.0", springPom("3.0.13", ...EMBEDDED_KAFKA), SWITCHED_CLASSES.slice(0, 2));
  });

  test("switched tests pass with Quarkus", async () => {
    await assertSwitchedTestsPass("quarkus", quarkusPom("io.quarkus:quarkus-bom:3.33.2"), ["DevServicesTest"]);
  });

  test("switched tests pass with a newer Quarkus than the jar is built with", { skip: unlessAllVariants }, async () => {
    const pom = quarkusPom("io.quarkus.platform:quarkus-bom:3.38.1");
    await assertSwitchedTestsPass("newer-quarkus", pom, ["DevServicesTest"]);
  });

  test("killing the JVM leaves no process or directory", async () => {
    project.write(
      "Waits.java",
      `import holdfast.*;
      class Waits {
        public static void main(String[] args) {
          Cluster cluster = Cluster.start(Options.defaults().brokers(1).with("mode", "processes"));
          System.out.println("started");
          cluster.waitForRecord("orders", record -> true, java.time.Duration.ofHours(1));
        }
      }`,
    );
    const [, gson] = /gson<\/artifactId>\s*<version>(.*)</.exec(read("bindings/java/pom.xml")) ?? [];
    await project.assertKillLeavesNothing(
      `java -cp 'vendor/*:${REPOSITORY}/com/google/code/gson/gson/${gson}/*' Waits.java`,
    );
  });
});
