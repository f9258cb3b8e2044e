import { releaseTests } from "./release-tests.js";

releaseTests("3.9");
