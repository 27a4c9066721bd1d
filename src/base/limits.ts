/** Limits that several folders share. Units are in the names. */
export const KIB = 1024;
export const MIB = 1024 * KIB;
export const GIB = 1024 * MIB;

export const limits = {
  /** In UTF-8. The limit of common file systems. */
  fileNameBytes: 255,
  fileTypeChars: 127,
  /** Concurrent uploads of file parts to one node, in total and by account. */
  filePartsInFlight: 16,
  filePartsPerAccount: 4,
  /** Concurrent downloads from one node, in total and by account. */
  downloadsInFlight: 64,
  downloadsPerAccount: 4,
  /** A line of a line dialect, without its terminator. */
  lineBytes: 8 * KIB,
  /** One WebSocket frame of the native protocol. */
  frameBytes: 64 * KIB,
  passwordBytes: 1024,
  /** PHC form. An argon2id hash has about a hundred. */
  passwordHashChars: 512,
  nameMinChars: 2,
  nameMaxChars: 32,
  displayNameChars: 64,
  emailChars: 254,
  searchPatternChars: 64,
  /** Names in one `people` request. */
  peoplePerLookup: 250,
  /** Results of one search. */
  findMessages: 100,
  findDefaultMessages: 20,
  groupNameMaxChars: 32,
  groups: 100_000,
  topicChars: 390,
  descriptionChars: 2_000,
  /** Why somebody leaves, is removed, renames or deletes. */
  reasonChars: 512,
  moderatorsPerGroup: 100,
  linksPerGroup: 50,
  pinsPerConversation: 200,
  /** Members of an unnamed conversation. */
  unnamedMembers: 32,
  threadReplies: 10_000,
  statusChars: 100,
  /** An account's picture in base64, which must fit a frame. */
  pictureChars: 48_000,
  /** Devices of one account with a cursor. Beyond it, the least recently used one is removed. */
  devicesPerAccount: 32,
  deviceNameChars: 64,
  /** Groups with a port of their own, which every node opens. */
  groupPorts: 64,
  groupMembers: 20_000,
  groupsPerAccount: 500,
  unnamedPerAccount: 2_000,
  /** Largest group whose members are notified of joins, departures and typing. */
  noticeMembers: 1_000,
  /** From so many connections on, a node prepares its memory for a failover, and no client leaves it for the leader. */
  largeCrowdConnections: 512,
  /** Sharing a larger group does not make two people contacts. */
  contactMembers: 250,
  /** Largest group for which clients get the cursors of all members. */
  progressMembers: 100,
  /** Out-of-order acknowledgements stored for one member of a conversation. */
  outOfOrderAcksPerMember: 256,
  /** Pending and unconfirmed delivery receipts of one sender. */
  receiptsPerAccount: 10_000,
  /** Text of a message, in UTF-8. A line of the pipe dialect cannot hold more. */
  messageBytes: 8 * KIB,
  /** In UTF-8: an emoji or a short word. */
  reactionBytes: 32,
  /** Different reactions to a message, and all together: a message with the names of their authors must fit a frame. */
  reactionsPerMessage: 20,
  reactersPerMessage: 150,
  /** Longest retention period. */
  keepDays: 36_500,
  historyMessages: 10_000,
  historyDefaultMessages: 100,
  /** Unanswered requests of one session. */
  inFlightPerSession: 1_024,
  /** Logged-in sessions in the replicated state. Beyond it, the least recently used ones are removed. */
  sessions: 100_000,
  /** Room beyond that for sessions that have ended or have no login: they must answer retries. */
  spareSessions: 10_000,
  /** Login sessions of one account, and sessions derived from each of them. */
  sessionsPerAccount: 256,
  derivedSessions: 32,
  /** Sessions opened by one access token. */
  sessionsPerToken: 64,
  /** Answers to requests with an idempotency key: how long they are kept, and how many. */
  keyedAnswerMs: 10 * 60_000,
  keyedAnswers: 100_000,
  keyedAnswersPerAccount: 4_096,
  sessionIdleMs: 30 * 24 * 3_600_000,
  /** Since the login, even if the session is in use. */
  sessionAbsoluteMs: 90 * 24 * 3_600_000,
  /** For sessions without a login. */
  anonymousSessionIdleMs: 10 * 60_000,
  /** A guest is deleted when its node has not renewed the lease for this long. Nodes renew after a third of it. */
  guestLeaseMs: 60_000,
  guests: 10_000,
  /** Unsent pushes of one connection. */
  outboxBytes: 96 * KIB,
  /** Each library client has a standby connection too. */
  connectionsPerNode: 20_000,
  /** Connections of the HTTP port, without WebSockets. */
  httpConnections: 4_096,
  /** Timeout of an operation, after which its outcome is unknown. */
  operationMs: 5_000,
  /** Unanswered proposals of one node. */
  proposalsInFlight: 16_384,
  proposalsInFlightBytes: 64 * MIB,
  /** Members of a cluster. */
  members: 9,
  /** Maximum clock difference of an operator's signature, and the number of used nonces that a node remembers. */
  operatorSignatureMs: 30_000,
  operatorNonces: 10_000,
  /** A command in the log. */
  commandBytes: 1 * MIB,
  /** Failed attempts within a window that block an account's or group's password. */
  failuresPerWindow: 5,
  failureWindowMs: 60_000,
  /** Duration of the first block. Each further one is twice as long. */
  backOffMs: 30_000,
  backOffMaxMs: 3_600_000,
  /** Failures since the last success after which only an administrator can unlock the account. */
  failuresInARow: 100,
  /** Stored failure counts: of accounts and groups, and as many of unknown names. */
  attemptsKept: 10_000,
  attemptKeyChars: 64,
  invitations: 10_000,
  /** Deleted accounts whose UUID is stored. */
  tombstones: 1_000_000,
  invitationUses: 10_000,
  /** Longest lifetime of an invitation. */
  invitationMs: 365 * 24 * 3_600_000,
  /** Longest lifetime of a code for a new password. */
  resetMs: 30 * 24 * 3_600_000,
  /** Issuer and subject of an identity provider. */
  identityChars: 1_024,
  /** Access tokens in total and by account, and their longest lifetime. */
  tokens: 50_000,
  tokensPerAccount: 50,
  tokenMs: 10 * 365 * 24 * 3_600_000,
  /** Webhooks in total and by conversation. */
  hooks: 5_000,
  hooksPerConversation: 16,
  hookUrlChars: 2_048,
  hookFaultChars: 100,
  /** Precision of a token's time of last use. */
  tokenUseGrainMs: 3_600_000,
  administrators: 1_000,
  /** Stored administrative actions. Beyond it the oldest is deleted. */
  actionsKept: 1_000,
  actionChars: 64,
  actionSubjectChars: 256,
  /** HTTP event streams of one node, in total and by account. */
  eventStreams: 2_000,
  eventStreamsPerAccount: 16,
  hashConcurrency: 2,
  hashQueue: 256,
} as const;
