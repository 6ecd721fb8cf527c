import type { Inbox } from './inbox';
import { apiKeyOf } from './slot';
import { TURN_US_MAX, type TurnTaker } from './turn-budget';

const FETCH_KEY = 1;
const SHARE_FETCH_KEY = 78;

/** The state that `TurnBudget` keeps for one connection. */
export class ConnectionTurns implements TurnTaker {
  lightTurn = -1;
  lightUntilUs = TURN_US_MAX;
  extraUs = 0;
  recentUs = 0;
  awaitsTurn = false;
  dueUs = 0;
  waitingSinceMs = Number.POSITIVE_INFINITY;

  constructor(
    public virtualUs: number,
    private readonly inbox: Inbox,
    private readonly connection: { begin(): void },
  ) {}

  get isFetching(): boolean {
    const { first } = this.inbox;
    const apiKey = first === null ? -1 : apiKeyOf(first);
    return apiKey === FETCH_KEY || apiKey === SHARE_FETCH_KEY;
  }

  begin(): void {
    this.connection.begin();
  }
}
