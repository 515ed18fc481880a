'use strict';
// Log events that can remove versions of any key.
const CAUSES = /^\w+ (resync|garbage-collected|history-truncated|member-left|member-forgotten|replica-dropped)/;
// The sequence diagram of a violation or of a key: the few messages and events that probably led to the end, one per row, in their order.
// The story of a key is a `violation` without a code. `deciding` is the arrival that has brought the value which is asked about.
function sequenceDiagram(D, violation, deciding, room, { escape, seconds, name, brief, millis }) {
  const MESSAGES_MAX = 14, HARMED_MAX = 6, NOTES_MAX = 8, WRITES_MAX = 8, ROW = 25, LEFT = 64, CHAR = 7, CLIENT = -1;
  // In microseconds: an effect follows its cause within SOON.
  const SOON = 2e4, end = violation.at, hasKey = violation.key >= 0;
  const last = (list, count) => list.filter(row => row.t <= end).slice(-count);

  // Steps of the scenario. The store's own trials after them count only shortly before the violation.
  const calm = D.events.find(e => e[2] === 'phase')?.[0] ?? end, wasDown = new Set();
  const isFault = ([t, n, what]) => {
    if (what === 'crash') wasDown.add(n);
    if (t > calm && t < end - 2e6) return false;
    return what === 'start' ? wasDown.has(n) || t > D.nodes.length * 1e5 : ['crash', 'pause', 'resume', 'left', 'disk', 'clock', 'links'].includes(what);
  };
  const faults = last(D.events.filter(isFault).map(([t, at, , text]) => ({ t, at, text, tone: 'fault', rank: at < 0 ? 0 : 5 })), NOTES_MAX);
  const isWrong = ([t, n, ms], i) => Math.abs(ms) >= 200 && D.offsets.findIndex(o => o[1] === n) === i && !faults.some(f => f.at === n && f.t === t && /clock/.test(f.text));
  const clocks = D.offsets.filter(isWrong).map(([t, at, ms]) => ({ t, at, text: `clock ${millis(ms)}`, tone: 'fault', rank: 5 }));
  // Reads show a failure and writes cause it, so reads never displace writes.
  const asked = D.requests.map(a => ({ t: a[0], a })), own = asked.filter(({ a }) => !hasKey || a[3] === violation.key);
  const isRead = ({ a }) => ['get', 'read', 'list', 'members'].includes(a[2]);
  const requests = !D.has_keys ? last(own, NOTES_MAX / 2) : new Set([
    ...last(own.filter(row => !isRead(row) && row.a[2] !== 'store' && (hasKey || row.t <= calm)), WRITES_MAX),
    ...last(asked.filter(({ a }) => ['remove', 'leave'].includes(a[2])), 2),
    ...last(own.filter(({ a }) => a[5] === end && a[1] === violation.node), 1),
  ]);
  const calls = [...requests].flatMap(({ t, a }) => [
    { t, from: CLIENT, to: a[1], text: [a[2], a[3] >= 0 ? name(a[3]) : '', a[4]].join(' ').trim(), tone: 'client', rank: 1 },
    { t: a[5], from: a[1], to: CLIENT, text: a[7] || `status ${a[6]}`, tone: 'client', rank: 4, isDashed: true },
  ]).filter(row => row.t >= 0 && row.t <= end);
  const hasState = new Set(), isChange = e => e[2] === 'state' && (hasState.has(e[1]) || !hasState.add(e[1]));
  // Side notes are the bookkeeping of a fork, and no values.
  const holds = new Map(), isNewState = ([, n, text]) => holds.get(n) !== text && !!holds.set(n, text);
  const holdings = D.held.filter(h => h[2] === violation.key).map(h => [h[0], h[1], 'holds ' + brief(h[3].filter(v => D.versions[v][2] !== 'a side note'))]);
  const states = D.events.filter(isChange).map(e => [e[0], e[1], e[3]]).concat(holdings.filter(isNewState));
  const changes = last(states.map(([t, at, text]) => ({ t, at, text, tone: 'dim', rank: 3 })), hasKey ? 2 * NOTES_MAX : NOTES_MAX);

  // Logged decisions about the key, such as a vote, and the events that can remove its versions. A repeated one is shown once.
  const logs = D.events.filter(e => D.has_keys && e[2] === 'log' && e[0] <= end);
  const once = (list, identity) => list.filter((e, i) => list.findIndex(other => identity(other) === identity(e)) === i);
  const decisions = once(logs.filter(e => hasKey && e[4] === violation.key), e => e[3]).slice(-NOTES_MAX);
  const center = changes.at(-1)?.t ?? end, nearest = (a, b) => Math.abs(a[0] - center) - Math.abs(b[0] - center);
  const removals = once(logs.filter(e => CAUSES.test(e[3])).sort(nearest), e => e[3].split(':')[0]);
  const causes = [...decisions, ...removals].map(([t, at, , text]) => ({ t, at, text: text.replace(/^\w+ /, ''), rank: 3 }));

  // A message counts if a fault hit it, if its receiver changed, or if it says something new close to a step.
  const flights = D.messages.filter(m => m[5] >= 0).map(m => m[5] - m[0]).sort((a, b) => a - b);
  const slow = Math.max(SOON, 3 * (flights[flights.length >> 1] ?? 0)), said = new Set();
  const named = D.events.filter(e => e[2] === 'links').map(e => /(?:drop|delay|duplicate) (?:\S+ )?(\S+ \S+ -> \S+)/.exec(e[3])?.[1]).filter(Boolean);
  const arrivals = D.answers.arrivals.filter(a => a[4] === violation.key && a[0] <= end);
  const anchors = [...faults, ...calls, { t: end }];
  const messages = D.messages.map((m, i) => {
    const [t, from, to, kind, , first, second, delivery, keys] = m, link = `${D.nodes[from]} -> ${D.nodes[to]}`;
    const text = D.contents[i] ?? [D.kinds[kind], ...(keys.includes(violation.key) ? [violation.key] : keys.slice(0, 3)).map(name)].join(' ');
    const isHarmed = delivery !== 0 || second >= 0 || first - t > slow;
    const identity = `${link} ${isHarmed} ${text}`, isNew = !said.has(identity) && !!said.add(identity);
    const isNamed = isHarmed && (named.includes(`${D.kinds[kind]} ${link}`) || named.includes(`message ${link}`));
    // The arrivals tell which messages have brought a key. Of the others, only those that a fault has hit matter.
    const isAbout = !D.has_keys || (hasKey ? keys.includes(violation.key) && (isHarmed || !arrivals.length) : keys.length > 0);
    const hasEffect = !delivery && isAbout && changes.some(change => change.at === to && [first, second].some(at => at >= 0 && change.t >= at && change.t - at < SOON));
    const distance = Math.min(...anchors.map(anchor => Math.abs(anchor.t - t)));
    const isNews = isAbout && (isNew || D.has_keys), isLast = !hasKey && end - t < SOON;
    const weight = isNamed ? 4 + isNew : hasEffect && isNews ? 3 : isNews && isHarmed ? 2 : isNews || hasEffect || isLast ? 1 : 0;
    return { i, t, from, to, text, first, second, delivery, isHarmed, weight, distance };
  }).filter(m => m.t <= end);
  let harmed = 0;
  const chosen = messages.filter(m => m.weight).sort((a, b) => b.weight - a.weight || a.distance - b.distance)
    .filter(m => !m.isHarmed || ++harmed <= HARMED_MAX).slice(0, MESSAGES_MAX).sort((a, b) => a.i - b.i);
  const arrows = chosen.flatMap(m => {
    const arrival = (t, what) => ({ ...m, t, remark: `${what}, sent at ${seconds(m.t)}`, tone: 'bad', rank: 2 });
    const rows = m.delivery ? [{ ...m, remark: D.deliveries[m.delivery], tone: 'fault', stop: '✕', rank: 4 }]
      : m.first - m.t > slow ? [{ ...m, remark: 'delayed', tone: 'bad', stop: '…', rank: 4 }, arrival(m.first, 'late')] : [{ ...m, rank: 4 }];
    return m.second < 0 ? rows : [...rows, arrival(m.second, 'copy')];
  }).filter(row => row.t <= end);

  const decides = ([t, , to]) => t === deciding?.t && to === deciding.node;
  const brought = arrivals.filter((a, i) => decides(a) || i >= arrivals.length - MESSAGES_MAX).filter((a, i, all) => !i || `${a}` !== `${all[i - 1]}`)
    .map(a => ({ t: a[0], from: a[1], to: a[2], text: `${a[3]}${a[3].includes(' ') ? ' with' : ''} ${name(a[4])}`, rank: 2, ...(decides(a) && { tone: 'deciding', remark: 'decides' }) }));

  const rows = [...faults, ...clocks, ...calls, ...causes, ...changes, ...arrows, ...brought].sort((a, b) => a.t - b.t || a.rank - b.rank);
  if (violation.code) rows.push({ t: end, at: violation.node, text: `✗ ${violation.code}: ${violation.text}`, tone: 'bad' });
  const columns = [...new Set(rows.flatMap(row => row.at === undefined ? [row.from, row.to] : row.at < 0 ? [] : [row.at]))].sort((a, b) => a - b);
  const gap = Math.max(150, (room - LEFT) / Math.max(1, columns.length)), width = LEFT + gap * Math.max(1, columns.length), height = (rows.length + 1.7) * ROW;
  const X = node => LEFT + (columns.indexOf(node) + .5) * gap;
  const cut = (text, count) => text.length > count ? text.slice(0, count - 1) + '…' : text;
  const label = (text, x, y, isBoxed) => {
    const half = text.length * CHAR / 2 + 8, middle = Math.max(LEFT + half, Math.min(width - half - 1, x));
    return (isBoxed ? `<rect x="${middle - half}" y="${y - 14}" width="${2 * half}" height="19" rx="4"/>` : '') + `<text x="${middle}" y="${y}">${escape(text)}</text>`;
  };
  const arrow = (row, y) => {
    const from = X(row.from), to = row.from === row.to ? from + 40 : X(row.to), back = from < to ? -8 : 8, tip = row.stop ? to + 4 * back : to;
    const head = row.stop ? `<text x="${tip - back}" y="${y + 9}">${row.stop}</text>` : `<path d="M${tip + back} ${y + 1}L${tip} ${y + 5}l${back} 4"/>`;
    return `<path d="M${from} ${y + 5}H${tip}"${row.stop || row.isDashed ? ' stroke-dasharray="5 3"' : ''}/>${head}`
      + label(cut(row.text, 70) + (row.remark ? ` (${row.remark})` : ''), (from + to) / 2, y);
  };
  const spot = (node, y) => node < 0 || !hasKey ? '' : `<rect class="spot" data-node="${node}" x="${X(node) - gap / 2}" y="${y - 15}" width="${gap}" height="${ROW}"/>`;
  const drawn = rows.map((row, i) => {
    const y = (i + 2) * ROW, shape = row.at === undefined ? arrow(row, y) : label(cut(row.text, 110), row.at < 0 ? (LEFT + width) / 2 : X(row.at), y + 2, true);
    return `<g class="${row.tone ?? ''}" data-t="${row.t}"><title>${escape(row.text)}</title>${columns.map(node => spot(node, y)).join('')}<text class="dim" x="28" y="${y + 2}">${seconds(row.t)}</text>${shape}</g>`;
  });
  const heads = columns.map(node => `<path class="life" d="M${X(node)} 24V${height}"/><text class="head" x="${X(node)}" y="16">${escape(D.nodes[node] ?? 'clients')}</text>`);
  const title = violation.code ? 'The way to the failure' : `The story of ${escape(name(violation.key))}`;
  const hint = hasKey ? 'Click a node in a row to ask why it shows its value then, or a time to see it in the whole run.' : 'Click a row to see it in the whole run.';
  return `<h2>${title}: ${chosen.length + brought.length} of ${messages.length} messages. ${hint}</h2>`
    + `<svg width="${width}" height="${height}" role="img" aria-label="Sequence diagram">${heads.join('')}${drawn.join('')}</svg>`;
}
