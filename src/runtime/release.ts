/** Holdfast's version. It must match the version in package.json. */
export const RELEASE = "0.1.0";
