// A scrolling list that has elements only for its visible rows.
import { element, update } from "./dom.js";

/** Browsers limit an element's height; in a longer list a pixel of scrolling stands for more. */
const HEIGHT_MAX = 8_000_000;

export class VirtualList {
    /** The topmost visible row. */
    first = 0;
    count = 0;
    /** Rows that fit whole. */
    pageRows = 1;
    #rows = element("div", "rows");
    #spacer = element("div", "", this.#rows);
    #scrollTop = 0;
    #view;
    #rowHeight;
    #makeRow;

    /**
     * @param {HTMLElement} view
     * @param {number} rowHeight
     * @param {(index: number) => HTMLElement} makeRow
     */
    constructor(view, rowHeight, makeRow) {
        this.#view = view;
        this.#rowHeight = rowHeight;
        this.#makeRow = makeRow;
        view.tabIndex = 0;
        view.append(this.#spacer);
        view.onscroll = () => {
            this.#readScroll();
            this.draw();
        };
        view.onwheel = (event) => {
            if (this.#range < HEIGHT_MAX || event.shiftKey || event.ctrlKey || Math.abs(event.deltaY) <= Math.abs(event.deltaX))
                return;
            event.preventDefault();
            this.scrollTo(this.first + Math.sign(event.deltaY) * Math.ceil(Math.abs(event.deltaY) / rowHeight));
        };
        new ResizeObserver(() => requestAnimationFrame(() => this.setCount(this.count, this.first > 0))).observe(view);
    }

    /** @returns {number} */
    get #lastFirst() {
        return Math.max(0, this.count - this.pageRows);
    }

    /** @returns {number} */
    get #range() {
        return Math.min(HEIGHT_MAX, this.#lastFirst * this.#rowHeight);
    }

    /**
     * By the element's own range, which differs from ours just after a resize.
     * @returns {void}
     */
    #readScroll() {
        const { scrollTop, scrollHeight, clientHeight } = this.#view;
        if (scrollTop === this.#scrollTop || clientHeight === 0) return;
        const range = scrollHeight - clientHeight;
        this.#scrollTop = scrollTop;
        this.first = scrollTop >= range - 1 ? this.#lastFirst : this.#clamp(Math.round((scrollTop / range) * this.#lastFirst));
    }

    /** @type {(first: number) => number} */
    #clamp(first) {
        return Math.max(0, Math.min(first, this.#lastFirst));
    }

    /**
     * With `follows`, a list that shows its end goes on showing it.
     * @type {(count: number, follows?: boolean) => void}
     */
    setCount(count, follows = false) {
        // The event of a scroll comes a frame later.
        this.#readScroll();
        const [isAtEnd, height] = [this.first >= this.#lastFirst, this.#view.clientHeight];
        this.count = count;
        this.pageRows = Math.max(1, Math.floor(height / this.#rowHeight));
        this.#rows.style.height = `${height - 1}px`;
        this.#spacer.style.height = `${this.#range + height - 1}px`;
        this.scrollTo(follows && isAtEnd ? count : this.first);
    }

    /** @type {(first: number) => void} */
    scrollTo(first) {
        this.first = this.#clamp(first);
        const [top, step] = [
            (this.first / Math.max(1, this.#lastFirst)) * this.#range,
            this.#range / Math.max(1, this.#lastFirst),
        ];
        // Setting it would interrupt the user's own scrolling.
        if (Math.abs(this.#view.scrollTop - top) > step / 2) this.#view.scrollTop = top;
        this.#scrollTop = this.#view.scrollTop;
        this.draw();
    }

    /** @type {(index: number) => void} */
    reveal(index) {
        this.scrollTo(Math.min(index, Math.max(this.first, index - this.pageRows + 1)));
    }

    /**
     * The row that a key leads to from `index`; null for other keys.
     * @type {(event: KeyboardEvent, index: number) => number | null}
     */
    move(event, index) {
        const step = {
            ArrowUp: -1,
            ArrowDown: 1,
            PageUp: -this.pageRows,
            PageDown: this.pageRows,
            Home: -Infinity,
            End: Infinity,
        }[event.key];
        if (!step || this.count === 0) return null;
        event.preventDefault();
        return Math.max(0, Math.min(index + step, this.count - 1));
    }

    /** @returns {void} */
    draw() {
        const length = Math.min(this.pageRows + 1, this.count - this.first);
        update(
            this.#rows,
            Array.from({ length }, (_, place) => {
                const row = this.#makeRow(this.first + place);
                row.dataset.key = `${this.first + place}`;
                return row;
            }),
        );
    }
}
