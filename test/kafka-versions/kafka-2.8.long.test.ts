import { releaseTests } from "./release-tests.js";

releaseTests("2.8");
