// The table of usage by repository.
import { getJSON, Poll } from "./api.js";
import { byID, element, row, setText, typed, update } from "./dom.js";
import { duration, size } from "./format.js";

/**
 * @typedef {{builds: number, failedBuilds: number, unmeasuredBuilds: number, slotMilliseconds?: number, builtBytes?: number,
 *   waitMilliseconds: number, cached: number, built: number, hitRate?: number}} Sums
 * @typedef {{repository: string, verified: boolean, client: string, usage: Sums}} UsageRow
 * @typedef {{repositories: UsageRow[], total: Sums, coverage: string, warnings: string[]}} Report
 */

const ROWS_MAX = 1000;
/** For a report, every node sends the summaries of all builds of the period. */
const REFRESH_MILLISECONDS = 300_000;
const RETRY_MILLISECONDS = 15_000;

/** @type {(sums: Sums) => string[][]} */
function cells(sums) {
    const bound = sums.unmeasuredBuilds > 0 ? "≥ " : "";
    return [
        sums.builds.toLocaleString("en"),
        sums.failedBuilds.toLocaleString("en"),
        sums.slotMilliseconds === undefined ? "–" : bound + duration(sums.slotMilliseconds),
        duration(sums.waitMilliseconds),
        sums.cached.toLocaleString("en"),
        sums.built.toLocaleString("en"),
        sums.hitRate === undefined ? "–" : `${Math.round(sums.hitRate * 100)}%`,
        sums.builtBytes === undefined ? "–" : bound + size(sums.builtBytes),
    ].map((text) => [text]);
}

/** @type {(entry: UsageRow) => HTMLElement} */
function usageRow({ repository, verified, client, usage }) {
    const name = Object.assign(element(verified ? "b" : "span", "", repository), { title: repository });
    return row(`${client}\n${repository}`, [[name], [client], ...cells(usage)]);
}

/** @type {(report: Report) => void} */
function drawUsage({ repositories, total, coverage, warnings }) {
    const totalRow = row("total", [[element("span", "muted", "Total")], [], ...cells(total)]);
    update(byID("usage"), [...repositories.slice(0, ROWS_MAX).map(usageRow), totalRow]);
    setText("usage-count", repositories.length > ROWS_MAX ? `The first ${ROWS_MAX} of ${repositories.length} rows` : "");
    update(byID("usage-notes"), [...warnings.map((text) => element("div", "warning", text)), element("div", "", coverage)]);
}

/** @type {(page: AbortSignal) => void} */
export function showUsage(page) {
    const days = typed("usage-days", HTMLSelectElement);
    let dueAt = 0;
    const poll = new Poll(RETRY_MILLISECONDS, page, async (signal) => {
        if (Date.now() < dueAt) return true;
        drawUsage(await getJSON(`usage/${days.value}`, signal));
        dueAt = Date.now() + REFRESH_MILLISECONDS;
        return true;
    });
    days.onchange = () => {
        dueAt = 0;
        poll.start();
    };
    poll.start();
}
