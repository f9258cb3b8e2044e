import { filesBelow, read } from "../../house/source.ts";

export interface Section {
  readonly title: string;
  readonly commands: string;
}

/** Returns whether a guide's example needs the machines of docs/guide/three-machines.md. */
export function needsMachines(page: string, code: string): boolean {
  return page === "docs/guide/three-machines.md" || /root@kafka-|kafka-1:9095|\$CLONE/.test(code);
}

/** Returns the guides' sections that have such examples, and all those of the guide to restores. */
export function sectionsForMachines(): Section[] {
  return filesBelow("docs/guide", /\.md$/).flatMap((page) =>
    read(page)
      .split(/^## /m)
      .map((section) => ({
        title: section.split("\n")[0],
        commands: Array.from(section.matchAll(/^```sh\n([\s\S]*?)^```$/gm), ([, code]) => code)
          .filter(
            (code) => needsMachines(page, code) || (page.endsWith("/restore.md") && !code.includes("holdfast up")),
          )
          .join(""),
      }))
      .filter(({ commands }) => commands !== ""),
  );
}
