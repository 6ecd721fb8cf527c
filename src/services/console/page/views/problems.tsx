/** The overview's list of what is wrong now, and the dialog that explains a subject. */
import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type { Overview, Problem } from '../../server/api';
import { ago, counted, integer } from '../core/format';
import { nowMs } from '../core/session';
import { useCall } from '../core/use-call';
import { Button } from '../ui/controls';
import { Dialog, openDialog } from '../ui/dialog';
import { ClientLink, ConnectorLink, GroupLink, Scroller, TopicLink } from '../ui/layout';
import { Prose } from '../ui/prose';
import { Notice } from '../ui/states';
import { Explanation } from '../ui/timeline';

/** More would push the rest of the overview out of sight. */
const SHOWN_AT_FIRST = 6;

/** The overview is costly, so other pages ask for it less often. */
const COUNT_INTERVAL_MS = 10_000;

/** From the overview while it is open, and otherwise from `ProblemCount`. */
const latest = signal<readonly Problem[]>([]);

function useLatest(problems: readonly Problem[] | undefined): void {
  useEffect(() => {
    if (problems !== undefined) latest.value = problems;
  }, [problems]);
}

/** Shows in the sidebar that the overview has problems. */
export function ProblemCount({ isOverviewOpen }: { isOverviewOpen: boolean }) {
  useLatest(useCall('overview', isOverviewOpen ? null : {}, COUNT_INTERVAL_MS).data?.problems);
  const problems = latest.value;
  if (problems.length === 0) return null;
  const tone = problems.some(({ level }) => level === 'error') ? 'bad' : 'warning';
  const label = counted(problems.length, 'problem');
  return (
    <b
      id="problem-count"
      class={`badge ${tone}`}
      role="img"
      aria-label={label}
      title={label}
      data-count={problems.length}
    />
  );
}

export function explain(title: string, of: Parameters<typeof Explanation>[0]['of']): void {
  openDialog(
    <Dialog kind="wide" title={title}>
      <Scroller label="Explanation" kind="plain">
        <Explanation of={of} />
      </Scroller>
    </Dialog>,
  );
}

export const TransactionLink = ({ transaction }: { transaction: string }) => (
  <button type="button" class="link" onClick={() => explain(transaction, { transaction })}>
    {transaction}
  </button>
);

function Links({ of: { clientId, connector, group, topic, transaction } }: { of: Problem }) {
  return (
    <span class="links">
      {group !== undefined && <GroupLink group={group} />}{' '}
      {topic !== undefined && <TopicLink topic={topic} />}{' '}
      {transaction !== undefined && <TransactionLink transaction={transaction} />}{' '}
      {connector !== undefined && <ConnectorLink connector={connector} />}{' '}
      {clientId !== undefined && <ClientLink clientId={clientId} />}
    </span>
  );
}

function Text({ of }: { of: Problem }) {
  const { cause, count, heading, lastAtMs, remedy } = of.details;
  return (
    <>
      <p>
        <b>{heading}</b> ({count > 1 && `${counted(count, 'time')}, most recently `}
        {ago(lastAtMs, nowMs.peek())}) <Links of={of} />
      </p>
      <p class="advice">{cause}</p>
      <p class="advice">
        <b>Fix:</b> <Prose text={remedy} />
      </p>
    </>
  );
}

export function Problems({ problems, unchecked }: Pick<Overview, 'problems' | 'unchecked'>) {
  const [showsAll, setShowsAll] = useState(false);
  useLatest(problems);
  if (problems.length + unchecked.length === 0) return <Notice tone="good">No problems right now.</Notice>;
  const shown = showsAll ? problems : problems.slice(0, SHOWN_AT_FIRST);
  return (
    <section class="problems" aria-label="Problems">
      {shown.map((problem, at) => (
        <Notice key={at} tone={problem.level === 'error' ? 'bad' : 'warning'}>
          <Text of={problem} />
        </Notice>
      ))}
      {shown.length < problems.length && (
        <div>
          <Button kind="quiet" onClick={() => setShowsAll(true)}>
            Show {integer(problems.length - shown.length)} more
          </Button>
        </div>
      )}
      {unchecked.length > 0 && (
        <Notice tone="info">
          <b>Not everything could be checked.</b> {unchecked.join(' ')}
        </Notice>
      )}
    </section>
  );
}
