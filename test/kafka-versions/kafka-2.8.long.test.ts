import { releaseTests } from "./release-tests.ts";

releaseTests("2.8");
