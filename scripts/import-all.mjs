// Runs the test files that are named on the command line in this process.
import { pathToFileURL } from "node:url";

const imports = process.argv.slice(2).map((file) => `import ${JSON.stringify(pathToFileURL(file))};`);
// With static imports, every file declares its tests before the first test starts.
await import(`data:text/javascript,${encodeURIComponent(imports.join("\n"))}`);
