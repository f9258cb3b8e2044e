// Restores `const` declarations in a bundle; see
// docs/decisions/0007-bundle-the-broker-into-one-file.md.

/**
 * Redeclares a bundle's module variables as `const` if they are never reassigned. The bundler turns
 * classes and many constants into `var`. When V8 optimizes a function, it treats only `const`
 * variables as constants.
 */
export function withConstants(code, { body }) {
  const assigned = assignedVariables({ body });
  const parts = [];
  let end = 0;
  for (const statement of body) {
    const declaration = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
    if (declaration?.type !== "VariableDeclaration" || declaration.kind !== "var") continue;
    const [{ id, init }, ...others] = declaration.declarations;
    if (others.length > 0 || id.type !== "Identifier" || init === null || assigned.has(id.name)) continue;
    // `var NAME = ` is as long as `const NAME=`, so the source map stays valid.
    const before = `var ${id.name} = `;
    if (!code.startsWith(before, declaration.start)) continue;
    parts.push(code.slice(end, declaration.start), `const ${id.name}=`);
    end = declaration.start + before.length;
  }
  return { code: parts.join("") + code.slice(end), map: null };
}

/** Returns the names of all variables that a program assigns to. */
export function assignedVariables({ body }) {
  const names = new Set();
  for (const statement of body) collectAssigned(statement, names);
  return names;
}

/** Adds the names of all variables that a statement or expression assigns to. */
function collectAssigned(node, names) {
  if (node.type === "AssignmentExpression" || node.type === "ForInStatement" || node.type === "ForOfStatement") {
    collectTargets(node.left, names);
  } else if (node.type === "UpdateExpression") {
    collectTargets(node.argument, names);
  }
  for (const key in node) {
    const value = node[key];
    if (typeof value !== "object" || value === null) continue;
    if (!Array.isArray(value)) collectAssigned(value, names);
    else for (const child of value) if (child !== null) collectAssigned(child, names);
  }
}

/** Adds the names in the target of an assignment, which may be a pattern. */
function collectTargets(target, names) {
  if (target.type === "Identifier") names.add(target.name);
  else if (target.type === "ArrayPattern") {
    for (const element of target.elements) if (element !== null) collectTargets(element, names);
  } else if (target.type === "ObjectPattern") {
    for (const property of target.properties) collectTargets(property.value ?? property.argument, names);
  } else if (target.type === "AssignmentPattern") collectTargets(target.left, names);
  else if (target.type === "RestElement") collectTargets(target.argument, names);
}
