import type { MetadataImage } from "../../core/metadata/image.ts";
import { ALLOW_WEAKER_ACCESS } from "../../core/security/recorded-protection.ts";
import { type NewCluster, nodesText } from "../new-cluster.ts";
import type { Service } from "../service.ts";
import { clusterOf, type Site } from "./standby.ts";

/** Tells the operator of a standby which cluster a promotion would give, while the main site still runs. */
export class ClusterWatch {
  private readonly site: Site;
  private readonly service: Service;
  private last: { readonly image: MetadataImage; readonly cluster: NewCluster } | null = null;

  constructor(site: Site, service: Service) {
    this.site = site;
    this.service = service;
  }

  /** Throws a `Failure` if the node does not fit. Once it `hasFollowed`, its source's brokers may come and go. */
  judge(image: MetadataImage, hasFollowed: boolean): void {
    const { site, service, last } = this;
    let cluster = last?.cluster;
    if (cluster === undefined || last?.image !== image) {
      cluster = clusterOf(hasFollowed ? { ...site, extraBroker: true } : site, image);
      cluster.requireRole();
      this.reportChanges(cluster, last?.cluster ?? null);
      this.last = { image, cluster };
    }
    if (cluster.unacceptedLosses.length === 0)
      service.resolve("protection", "This node no longer has less protection than the source.");
    else {
      const advice = `\`promote\` will refuse. Correct the config or set ${ALLOW_WEAKER_ACCESS}=true, and restart this command.`;
      service.warn("protection", `${cluster.describeProtection()[0]} ${advice}`);
    }
  }

  private reportChanges(cluster: NewCluster, before: NewCluster | null): void {
    const { say } = this.service;
    if (before?.brokers.join() !== cluster.brokers.join()) {
      const gained = cluster.brokers.filter((id) => before !== null && !before.brokers.includes(id));
      const news = gained.length === 0 ? "" : `The main site has gained ${nodesText("broker", gained)}. `;
      say(`${news}${cluster.describeNodes()} Each node needs its own \`holdfast backup follow\`.`);
    }
    const known = before?.describeProtection() ?? [];
    // `judge` repeats the losses that are not accepted.
    for (const text of cluster.describeProtection().slice(cluster.unacceptedLosses.length > 0 ? 1 : 0))
      if (!known.includes(text)) say(text);
  }
}
