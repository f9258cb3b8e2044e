// The pom.xml files of users' projects.
import { blocksOf } from "./user-project.ts";

const HOLDFAST = blocksOf("junit", "xml")[0];

/** Returns the elements for `GROUP:ARTIFACT[:VERSION]`. */
function coordinates(name: string): string {
  const tags = ["groupId", "artifactId", "version"];
  return name
    .split(":")
    .map((part, index) => `<${tags[index]}>${part}</${tags[index]}>`)
    .join("");
}

function project(head: string, names: readonly string[], holdfast: string): string {
  const dependencies = names.map((name) => `<dependency>${coordinates(name)}</dependency>`);
  return `<project>
    <modelVersion>4.0.0</modelVersion>${coordinates("shop:shop:1")}${head}
    <dependencies>${dependencies.join("\n")}${holdfast}</dependencies>
  </project>`;
}

/** Returns a Spring Boot project with the guide's dependency. */
export function springPom(version: string, ...dependencies: string[]): string {
  const parent = `<parent>${coordinates(`org.springframework.boot:spring-boot-starter-parent:${version}`)}<relativePath/></parent>`;
  return project(parent, ["org.springframework.boot:spring-boot-starter-test", ...dependencies], HOLDFAST);
}

/** Returns a Quarkus project that imports the BOM `GROUP:ARTIFACT:VERSION`. */
export function quarkusPom(bom: string): string {
  const plugins = ["compiler-plugin:3.16.0", "surefire-plugin:3.7.0"].map(
    (name) => `<plugin>${coordinates(`org.apache.maven.plugins:maven-${name}`)}</plugin>`,
  );
  const head = `<properties><maven.compiler.release>25</maven.compiler.release></properties>
    <dependencyManagement><dependencies><dependency>
      ${coordinates(bom)}<type>pom</type><scope>import</scope>
    </dependency></dependencies></dependencyManagement>
    <build><plugins>${plugins.join("")}</plugins></build>`;
  const names = ["messaging-kafka", "junit", "test-kafka-companion"].map((name) => `io.quarkus:quarkus-${name}`);
  return project(head, names, HOLDFAST.replace("holdfast-junit", "holdfast-quarkus"));
}
