/**
 * Returns Vite's options for a bundle of the broker's code, with `own` added. Class fields become assignments in the
 * constructor. V8 would otherwise first set each field to undefined, and then keep its numbers in boxes.
 */
export function viteOptions(root, own) {
  const transform = {
    assumptions: { setPublicClassFields: true },
    typescript: { removeClassFieldsWithoutInitializer: true, onlyRemoveTypeImports: true },
  };
  const rolldownOptions = { ...own.build.rolldownOptions, tsconfig: false, transform };
  const build = { ...own.build, rolldownOptions };
  return { root, configFile: false, logLevel: "warn", publicDir: false, oxc: false, ...own, build };
}
