// The page of one build: it follows the record, and keeps the views on the same selected stage.
/** @import { Build } from "./api.js" */
import { getJSON, Poll, readStream } from "./api.js";
import { Bake, targetOf } from "./bake.js";
import { badge, buildLink, byID, externalLink, row, setFacts, setText, update } from "./dom.js";
import { counted, date, duration, stageCounts, stateOf, titleOf } from "./format.js";
import { ImageGraph } from "./graph.js";
import { LogView } from "./log.js";
import { BuildModel } from "./model.js";
import { drawDetails, StageList } from "./stages.js";
import { Timeline } from "./timeline.js";

const TABS = { timeline: ["timeline-pane", "timeline-tools"], graph: ["graph"], targets: ["targets-pane"] };

/** @type {(build: Build) => HTMLElement} */
function targetRow(build) {
    const texts = [targetOf(build), duration(build.milliseconds), stageCounts(build), build.tags?.join(" ") ?? ""];
    return row(build.id, [[buildLink(build.id)], [badge(stateOf(build))], ...texts.map((text) => [text])]);
}

/** @type {(build: Build, model: BuildModel) => void} */
function drawSummary(build, model) {
    document.title = `${stateOf(build)} · ${titleOf(build)} · weft`;
    setText("title", titleOf(build));
    byID("show-targets").hidden = !build.builds;
    update(byID("targets"), build.builds?.map(targetRow) ?? []);
    update(byID("outcome"), [badge(stateOf(build))]);
    setText("error", build.outcome === "lost" ? "The build's client no longer reports." : (build.error ?? ""));
    const onlyPublished = [...model.stages.values()].filter((stage) => stage.state === "published" && !stage.attempts).length;
    setFacts("facts", {
        Build: build.id,
        Commit: build.commit.slice(0, 8),
        Client: `${build.caller ?? build.owner} (${build.class})`,
        Server: build.caller && build.owner,
        Repository: build.repository,
        Branch: build.branch,
        Job: build.job && externalLink(build.job),
        Tags: build.builds ? "" : build.tags?.join(" "),
        Repo: build.targets ? "" : build.repo,
        Started: date(build.started),
        Time: duration(build.milliseconds),
        Stages: stageCounts(build, onlyPublished),
    });
    const path = [...model.criticalPath];
    const stages = counted(new Set(path.map((span) => span.stage)).size, "stage");
    const work = path.reduce(
        (sum, span, index) => sum + Math.max(0, Math.min(span.end, path[index - 1]?.start ?? Infinity) - span.start),
        0,
    );
    const wait = path.reduce((sum, span) => sum + span.wait, 0);
    setText("critical", path.length ? `Critical path: ${stages}, ${duration(work)} of work, ${duration(wait)} in queues` : "");
}

/**
 * Asks all nodes only if the replica of `last` makes no progress.
 * @type {(id: string, last: Build | undefined, signal: AbortSignal) => Promise<Build>}
 */
async function fetchSummary(id, last, signal) {
    if (last?.outcome === "running" && last.id.startsWith(id) && !last.builds) {
        /** @type {Build} */
        const next = await getJSON(`builds/${last.id}/${last.bestReplica}`, signal).catch(() => last);
        if (next.outcome === "running" && next.milliseconds > last.milliseconds) return next;
    }
    return getJSON(`builds/${id}`, signal);
}

/** @type {(id: string, linkedStage: string | null, page: AbortSignal) => void} */
export function showBuild(id, linkedStage, page) {
    const [model, bake] = [new BuildModel(), new Bake()];
    /** In a bake, the target whose log is shown: that of the last selected stage. */
    let logged = "";
    /** @type {Build | undefined} */
    let build;
    let selected = linkedStage;
    let hasChosen = linkedStage !== null;
    const [list, timeline, log] = [new StageList(model, select), new Timeline(model, select, page), new LogView(page)];
    const graph = new ImageGraph(model, (image) => list.showImage(image));

    /** @returns {void} */
    function draw() {
        if (!build) return;
        const stage = model.stages.get(selected ?? "");
        // These two decide how much room the lists have.
        timeline.draw(selected);
        drawDetails(stage);
        list.draw(selected);
        if (!build.builds) return log.show(build, stage);
        const source = bake.sources.get(selected ?? "");
        const target = source?.build ?? build.builds.find((each) => each.id === logged) ?? build.builds[0];
        logged = target.id;
        if (!source) setText("log-title", `Log of ${targetOf(target)}`);
        log.show(target, source?.stage);
    }

    /** @type {(stage: string | null) => void} */
    function select(stage) {
        [selected, hasChosen] = [stage, true];
        draw();
        history.replaceState(null, "", `#/builds/${id}${stage === null ? "" : `?stage=${encodeURIComponent(stage)}`}`);
    }

    /** @type {(shown: string) => void} */
    function showTab(shown) {
        for (const [tab, parts] of Object.entries(TABS)) {
            byID(`show-${tab}`).ariaPressed = `${tab === shown}`;
            for (const part of parts) byID(part).hidden = tab !== shown;
        }
        graph.draw();
    }

    for (const tab of Object.keys(TABS)) byID(`show-${tab}`).onclick = () => showTab(tab);
    byID("whole-log").onclick = () => {
        select(null);
        byID("log").focus();
    };
    new Poll(1000, page, async (signal) => {
        // The summary comes first: a replica that has the outcome has all of both streams.
        const latest = await fetchSummary(id, build, signal);
        if (latest.builds) {
            await bake.read(latest.builds, signal);
            bake.join(latest.builds, model);
        } else await readStream(latest, "stages", model, signal);
        build = latest;
        Object.assign(byID("group"), { hidden: build.group?.startsWith(id) ?? true, href: `#/builds/${build.group}` });
        model.refresh(build);
        if (!hasChosen) selected ??= [...model.stages.values()].find((stage) => stage.state === "failed")?.key ?? null;
        drawSummary(build, model);
        graph.draw();
        draw();
        return build.outcome === "running" || build.outcome === "lost";
    }).start();
}
