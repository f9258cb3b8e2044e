import { releaseTests } from "./release-tests.js";

releaseTests("4.4");
