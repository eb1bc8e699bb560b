// The first page: nodes, history, usage and builds.
/** @import { Build } from "./api.js" */
import { getJSON, Poll } from "./api.js";
import { drawCharts } from "./charts.js";
import { badge, buildLink, byID, element, row, setText, typed, update } from "./dom.js";
import { date, duration, plain, size, stageCounts, stateOf, titleOf } from "./format.js";
import { showUsage } from "./usage.js";

/**
 * @typedef {{name: string, state: string, address: string, zone: string, version: string, slots: number, running: number,
 *   waiting: number, fault: string, ledger: string, platform: string, emulatedPlatforms: string[]}} Status
 * @typedef {{status: Status, health: string, diskBytes?: number, freeBytes?: number}} MeshNode
 */

/** `MeshQueries.buildsMax` */
const BUILDS_MAX = 10_000;
const ROWS_MAX = 1000;

/** @type {(used: number, total: number) => HTMLElement} */
function meter(used, total) {
    const made = element("span", "meter");
    made.style.setProperty("--share", `${total ? Math.round((used / total) * 100) : 0}%`);
    return made;
}

/** @type {(node: MeshNode) => HTMLElement} */
function nodeRow({ status, health, diskBytes, freeBytes = 0 }) {
    const emulated = element(
        "span",
        "muted",
        status.emulatedPlatforms.length ? ` + ${status.emulatedPlatforms.length} emulated` : "",
    );
    emulated.title = status.emulatedPlatforms.join(", ");
    const isPartial = status.version && diskBytes === undefined;
    const fault = plain(status.fault) || (isPartial ? "Too slow: its builds may be missing here." : "");
    const load = `${status.running} of ${status.slots}${status.waiting ? `, ${status.waiting} waiting` : ""}`;
    return row(status.name, [
        [element("b", "", status.name), element("span", "muted", ` ${plain(status.address)}`)],
        [badge(health), element("div", "fault", fault)],
        status.version ? [meter(status.running, status.slots), load] : ["–"],
        diskBytes ? [meter(diskBytes - freeBytes, diskBytes), `${size(freeBytes)} free`] : ["–"],
        [status.platform || "–", emulated],
        [element("span", ["", "leader", "voter"].includes(status.ledger) ? "" : "warning", plain(status.ledger) || "–")],
        [plain(status.zone)],
        [plain(status.version) || "–"],
    ]);
}

/** @type {(nodes: MeshNode[]) => void} */
function drawNodes(nodes) {
    const answering = nodes.filter((node) => node.status.version);
    /** @type {(key: "running" | "slots") => number} */
    const total = (key) => answering.reduce((sum, node) => sum + node.status[key], 0);
    const healthy = nodes.filter((node) => node.health === "alive");
    setText(
        "node-totals",
        `${healthy.length} of ${nodes.length} healthy · ${total("running")} of ${total("slots")} slots in use`,
    );
    update(byID("nodes"), [...nodes.filter((node) => node.health !== "alive"), ...healthy].map(nodeRow));
}

/** @type {(build: Build) => HTMLElement} */
function buildRow(build) {
    return row(build.id, [
        [buildLink(build.id)],
        [badge(stateOf(build))],
        [Object.assign(element("span", "", titleOf(build)), { title: build.tags?.join("\n") ?? "" })],
        [element("code", "", build.commit.slice(0, 8))],
        [build.caller ?? build.owner, element("span", "muted", ` (${build.class})`)],
        [date(build.started)],
        [duration(build.milliseconds)],
        [stageCounts(build)],
    ]);
}

/** @type {(builds: Build[], filter: string) => void} */
function drawBuilds(builds, filter) {
    const words = filter.toLowerCase().split(" ");
    const shown = builds.filter((build) => {
        const { id, project, commit, owner, caller, repository, targets, tags, branch, job } = build;
        const text = [id, stateOf(build), project, commit, owner, build.class, caller, repository, targets, tags, branch, job]
            .join(" ")
            .toLowerCase();
        return words.every((word) => text.includes(word));
    });
    shown.sort((left, right) => Number(right.outcome === "running") - Number(left.outcome === "running"));
    update(byID("builds"), shown.slice(0, ROWS_MAX).map(buildRow));
    setText(
        "build-totals",
        ["running", "queued"].map((state) => `${builds.filter((build) => stateOf(build) === state).length} ${state}`).join(" · "),
    );
    if (builds.length === 0) setText("no-builds", "No builds yet. Those of your classes appear here as they start.");
    else if (shown.length === 0) setText("no-builds", `None of the newest ${builds.length} builds matches.`);
    else setText("no-builds", shown.length > ROWS_MAX ? `Use the filter to see the other ${shown.length - ROWS_MAX}.` : "");
}

/** @type {(page: AbortSignal) => void} */
export function showOverview(page) {
    const [filter, range] = [typed("filter", HTMLInputElement), typed("range", HTMLSelectElement)];
    /** @type {Build[]} */
    let builds = [];
    let limit = 50;
    const nodes = new Poll(2000, page, async (signal) => {
        drawNodes(await getJSON("nodes", signal));
        return true;
    });
    const history = new Poll(15_000, page, async (signal) => {
        drawCharts(await getJSON(`history/${range.value}`, signal));
        return true;
    });
    const list = new Poll(2000, page, async (signal) => {
        builds = await getJSON(`newest/${limit}`, signal);
        byID("more-bar").hidden = builds.length < limit || limit >= BUILDS_MAX;
        drawBuilds(builds, filter.value);
        // A long list is costly for every node.
        await new Promise((resume) => setTimeout(resume, builds.length * 3));
        return true;
    });
    filter.oninput = () => drawBuilds(builds, filter.value);
    range.onchange = () => history.start();
    byID("more").onclick = () => {
        limit = Math.min(limit * 4, BUILDS_MAX);
        list.start();
    };
    for (const poll of [nodes, history, list]) poll.start();
    showUsage(page);
}
