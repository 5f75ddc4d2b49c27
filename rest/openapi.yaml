components:
  schemas:
    Alert:
      properties:
        acknowledged:
          description: The owner has recorded an acknowledgement.
          type: boolean
        acknowledged_at:
          description: When the owner recorded the acknowledgement.
          type: string
        acknowledged_by:
          description: Empty if it is not acknowledged.
          examples:
            - alice@hq
          type: string
        active:
          description: The condition holds. While unknown is true, this is the last known state.
          type: boolean
        affected:
          description: How many devices are behind the link or parent device that is down.
          format: int64
          type: integer
        assigned_to:
          description: Who is to deal with it.
          type: string
        cause:
          description: The ID of the root-cause alert, or the path of the maintenance window.
          type: string
        cleared_at:
          description: When it cleared.
          type: string
        context:
          description: The alert's own context, on which rights are checked.
          type: string
        count:
          description: How many events it stands for; 1 for an alert on a variable.
          format: int64
          type: integer
        definition:
          description: The path of its definition.
          type: string
        escalated:
          description: It was not acknowledged in time.
          type: boolean
        flapping:
          description: It was raised too often, and stays active until its input is stable.
          type: boolean
        id:
          description: The same on every tier. Each occurrence has a new one.
          examples:
            - k3v9q2xa1njd5c8
          type: string
        labels:
          additionalProperties:
            type: string
          description: Labels of an alert that was received from another system.
          type: object
        message:
          description: May contain text from devices.
          type: string
        node:
          description: The name of the node that owns the alert.
          examples:
            - berlin
          type: string
        path:
          description: The context that the alert is about. It may not be exported to this node.
          examples:
            - /sites/berlin/devices/oven
          type: string
        pending:
          description: Actions taken on this node that have not reached the owner.
          items:
            $ref: "#/components/schemas/PendingAlertAction"
          type: array
        severity:
          description: debug, info, notice, warning, error or critical.
          examples:
            - critical
          type: string
        shelved_until:
          description: When shelving ends.
          type: string
        since:
          description: When it was raised.
          type: string
        suppressed:
          description: "Why nobody is notified: shelved, maintenance or root-cause."
          type: string
        unknown:
          description: The input is stale or bad, or the owner is unreachable.
          type: boolean
        unknown_reason:
          description: Why its state is unknown.
          type: string
        updated:
          description: The time of its latest transition.
          type: string
        value:
          description: The value that raised it, as text.
          type: string
        variable:
          description: The watched variable.
          type: string
        via:
          description: The route to the owner, nearest node first.
          items:
            type: string
          type: array
      required:
        - id
        - path
        - node
        - severity
        - message
        - since
        - active
        - acknowledged
        - acknowledged_by
        - unknown
        - definition
        - context
        - updated
        - count
      type: object
    AlertAction:
      properties:
        action:
          description: What to do. Only alerts on events can be cleared.
          enum:
            - acknowledge
            - unacknowledge
            - shelve
            - unshelve
            - assign
            - comment
            - clear
            - escalate
          type: string
        assignee:
          description: For assign; empty removes the assignment.
          examples:
            - bob
          type: string
        comment:
          description: Added to the timeline; at most 2000 bytes.
          type: string
        until:
          description: "For shelve: a duration, or a time in RFC 3339."
          examples:
            - 2h
          type: string
      required:
        - action
      type: object
    AlertChanges:
      properties:
        alerts:
          description: New or changed alerts.
          items:
            $ref: "#/components/schemas/Alert"
          type: array
        closed:
          description: IDs of alerts that are no longer open.
          items:
            type: string
          type: array
        synced:
          description: All alerts that were open at the start have been sent.
          type: boolean
      required:
        - alerts
        - closed
        - synced
      type: object
    AlertDetail:
      properties:
        alert:
          $ref: "#/components/schemas/Alert"
          description: Its latest state.
        closed:
          description: It is no longer open.
          type: boolean
        missing:
          description: Nodes whose event logs could not be searched.
          items:
            type: string
          type: array
        timeline:
          description: Oldest first.
          items:
            $ref: "#/components/schemas/AlertEntry"
          type: array
        truncated:
          description: Only the 1000 newest entries are listed.
          type: boolean
      required:
        - alert
        - closed
        - timeline
      type: object
    AlertEntry:
      properties:
        by:
          description: The user; absent for what a node did.
          type: string
        kind:
          description: raised, cleared, acknowledged, unacknowledged, shelved, unshelved, assigned, commented, unknown, known, flapping, stable, escalated, action, maintenance, closed or delivery.
          examples:
            - acknowledged
          type: string
        text:
          description: A comment or a detail.
          type: string
        time:
          description: When it happened.
          type: string
        via:
          description: The nodes that the action passed, starting where the user acted.
          items:
            type: string
          type: array
      required:
        - time
        - kind
      type: object
    AlertFlood:
      properties:
        from:
          description: Its start.
          type: string
        raised:
          description: How many alerts were raised in it.
          format: int64
          type: integer
        until:
          description: Its end.
          type: string
      required:
        - from
        - until
        - raised
      type: object
    AlertOutcome:
      properties:
        alert:
          $ref: "#/components/schemas/Alert"
          description: The alert after the action.
        pending:
          description: The owner has not answered yet, and the action is queued.
          type: boolean
      required:
        - alert
        - pending
      type: object
    AlertPage:
      properties:
        alerts:
          description: Most severe first, then newest first.
          items:
            $ref: "#/components/schemas/Alert"
          type: array
        next:
          description: "There are more: pass this as the parameter after."
          type: string
        total:
          description: How many there are on all pages.
          format: int64
          type: integer
      required:
        - alerts
        - total
      type: object
    AlertSource:
      properties:
        definition:
          description: The path of its definition.
          type: string
        path:
          description: The context that it is about.
          type: string
        raised:
          description: How often it was raised.
          format: int64
          type: integer
        variable:
          description: The watched variable.
          type: string
      required:
        - definition
        - path
        - raised
      type: object
    AlertStats:
      properties:
        acknowledge_median_seconds:
          description: The median time to acknowledge.
          format: double
          type: number
        acknowledge_p90_seconds:
          description: Its 90th percentile.
          format: double
          type: number
        acknowledged:
          description: How many acknowledgements there were.
          format: int64
          type: integer
        chattering:
          description: Alerts that were raised three times within a minute; the 100 most frequent.
          items:
            $ref: "#/components/schemas/AlertSource"
          type: array
        floods:
          description: Periods that begin with more than 10 alerts in 10 minutes and end with fewer than 5.
          items:
            $ref: "#/components/schemas/AlertFlood"
          type: array
        from:
          description: The start of the period.
          type: string
        missing:
          description: Nodes whose event logs could not be searched.
          items:
            type: string
          type: array
        open:
          description: How many alerts are open now.
          format: int64
          type: integer
        peak_per_10_minutes:
          description: The highest number raised in a 10-minute interval.
          format: int64
          type: integer
        per_hour:
          description: The average rate.
          format: double
          type: number
        raised:
          description: How many alerts were raised.
          format: int64
          type: integer
        stale:
          description: Alerts that have been active for more than 24 hours; the 100 oldest.
          items:
            $ref: "#/components/schemas/Alert"
          type: array
        top:
          description: The ten most frequent alerts.
          items:
            $ref: "#/components/schemas/AlertSource"
          type: array
        truncated:
          description: There were too many transitions, and from is later than requested.
          type: boolean
        until:
          description: Its end.
          type: string
      required:
        - from
        - until
        - raised
        - per_hour
        - peak_per_10_minutes
        - floods
        - top
        - chattering
        - stale
        - open
        - acknowledged
        - acknowledge_median_seconds
        - acknowledge_p90_seconds
        - missing
        - truncated
      type: object
    Arguments:
      additionalProperties: false
      properties:
        arguments:
          additionalProperties:
            $ref: "#/components/schemas/Value"
          description: By name, each in the JSON form of its type.
          examples:
            - lifetime: 24h0m0s
              name: backup
          type: object
        texts:
          additionalProperties:
            type: string
          description: By name as a person types them, in place of arguments.
          type: object
      type: object
    Child:
      properties:
        alerts:
          description: Active alerts at or below the path.
          format: int32
          type: integer
        down:
          description: Devices and links at or below the path that are down.
          format: int32
          type: integer
        kind:
          description: Absent where the path is only a place on the way to what may be seen.
          examples:
            - host
          type: string
        label:
          description: For people.
          type: string
        newest:
          description: The source time of the newest sample of its variables.
          format: date-time
          type: string
        parent:
          description: Something lies below it.
          type: boolean
        path:
          description: In this node's tree.
          examples:
            - /devices/local
          type: string
        position:
          $ref: "#/components/schemas/Position"
          description: Its own geographic position, or an inherited one.
        quality:
          $ref: "#/components/schemas/Quality"
          description: The worst of its variables.
        reason:
          description: Why that is not good.
          type: string
        stale:
          description: Since when it is not known how it is.
          format: date-time
          type: string
        state:
          description: Of a device or a link.
          examples:
            - ok
          type: string
        status:
          description: "The worst status at or below the path. From best to worst: ok, warning, unknown, error, critical, down."
          examples:
            - ok
          type: string
        status_cause:
          description: The path of a context with that status; absent for ok.
          type: string
        tags:
          additionalProperties:
            type: string
          description: Its own and inherited tags.
          type: object
        unknown:
          description: Devices and links at or below the path whose status is unknown.
          format: int32
          type: integer
        via:
          description: The nodes between this one and the owner, the owner last.
          items:
            type: string
          type: array
      required:
        - path
      type: object
    Children:
      properties:
        children:
          description: In the order of their names.
          items:
            $ref: "#/components/schemas/Child"
          type: array
        next:
          description: "There are more: give this as the parameter after."
          examples:
            - local
          type: string
      required:
        - children
      type: object
    Closed:
      properties:
        ended:
          description: How many.
          format: int64
          type: integer
      required:
        - ended
      type: object
    Context:
      properties:
        description:
          description: Of the kind.
          type: string
        freshness:
          $ref: "#/components/schemas/Freshness"
          description: How fresh it is, of another node's.
        functions:
          description: What can be called.
          items:
            $ref: "#/components/schemas/Function"
          type: array
        hop:
          description: Where the way to its owner is cut.
          type: string
        id:
          description: "For life, whatever becomes of the path: NODE/EPOCH/NUMBER."
          type: string
        kind:
          description: What sort of context it is; contexts of one kind have the same settings, variables and functions, but for devices with a profile.
          examples:
            - host
          type: string
        label:
          description: For people; any text.
          examples:
            - The gateway itself
          type: string
        path:
          description: In this node's tree.
          examples:
            - /devices/local
          type: string
        position:
          $ref: "#/components/schemas/Position"
          description: Its own geographic position, or an inherited one.
        revision:
          description: Of the settings, the kind and the label; send it as If-Match in order to change what was read and nothing newer. It is in the header ETag, too.
          examples:
            - 7-0123456789abcdef@42
          type: string
        settings:
          description: "What is wanted: durable, set by people."
          items:
            $ref: "#/components/schemas/Setting"
          type: array
        stale:
          description: Since when it is not known how it is, because a link is cut.
          format: date-time
          type: string
        tag_sources:
          additionalProperties:
            type: string
          description: For each tag, the path of the context that sets it.
          type: object
        tags:
          additionalProperties:
            type: string
          description: Its own and inherited tags.
          type: object
        variables:
          description: What is observed.
          items:
            $ref: "#/components/schemas/Variable"
          type: array
        via:
          description: The nodes between this one and the owner, the owner last.
          items:
            type: string
          type: array
      required:
        - path
        - id
        - kind
        - revision
        - settings
        - variables
        - functions
      type: object
    ContextKind:
      properties:
        creatable:
          description: Users can create contexts of this kind.
          type: boolean
        description:
          description: Of the kind.
          type: string
        device:
          description: It is a driver.
          type: boolean
        folder:
          description: Where such contexts live at their owner; absent for anywhere.
          examples:
            - /devices
          type: string
        movable:
          description: They can be renamed and moved.
          type: boolean
        name:
          description: Of the kind.
          examples:
            - snmp
          type: string
        settings:
          description: That it has.
          items:
            $ref: "#/components/schemas/ExportSetting"
          type: array
      required:
        - name
        - creatable
        - movable
        - device
        - settings
      type: object
    ContextKinds:
      properties:
        kinds:
          description: By name.
          items:
            $ref: "#/components/schemas/ContextKind"
          type: array
      required:
        - kinds
      type: object
    CreateEdit:
      additionalProperties: false
      properties:
        kind:
          description: What sort of context.
          examples:
            - host
          maxLength: 255
          type: string
        label:
          description: For people; any text.
          type: string
        settings:
          additionalProperties:
            $ref: "#/components/schemas/Value"
          description: By name, each in the JSON form of its type.
          type: object
        tags:
          additionalProperties:
            type: string
          description: Its own tags.
          type: object
        texts:
          additionalProperties:
            type: string
          description: Settings by name as a person types them, in place of settings.
          type: object
      required:
        - kind
      type: object
    Created:
      properties:
        id:
          description: "Of the context, for life. Left out while it is not done (202), and where the owner is of an earlier version, which does not say it: getContext has it."
          type: string
        mirrored:
          description: The tree of this node shows it already.
          type: boolean
        request:
          $ref: "#/components/schemas/KeptRequest"
          description: "With until: what is known of it."
        revision:
          description: That it has.
          examples:
            - 7-0123456789abcdef@43
          type: string
        via:
          description: The nodes that the request went through, the owner last.
          items:
            type: string
          type: array
      required:
        - revision
        - mirrored
      type: object
    Credentials:
      additionalProperties: false
      properties:
        code:
          description: "Of a user with TOTP: from the authenticator app, or a recovery code. If it is missing, the problem's name is code."
          maxLength: 64
          type: string
        name:
          description: Of the user.
          examples:
            - admin
          maxLength: 255
          type: string
        password:
          description: After five wrong ones within a quarter of an hour a name is locked for the rest of it.
          format: password
          maxLength: 1024
          type: string
      required:
        - name
        - password
      type: object
    Done:
      properties:
        mirrored:
          description: The tree of this node shows it already. Where it does not, the owner has done it all the same.
          type: boolean
        request:
          $ref: "#/components/schemas/KeptRequest"
          description: "With until: what is known of it."
        revision:
          description: That the context has now at its owner, where a setting was changed.
          examples:
            - 7-0123456789abcdef@43
          type: string
        via:
          description: The nodes that the request went through, the owner last.
          items:
            type: string
          type: array
      required:
        - mirrored
      type: object
    Edit:
      additionalProperties: false
      properties:
        change:
          $ref: "#/components/schemas/SettingsChange"
          description: Change its settings or its label.
        create:
          $ref: "#/components/schemas/CreateEdit"
          description: Create it.
        expected:
          description: The revision that it must have (change and remove).
          examples:
            - 7-0123456789abcdef@42
          type: string
        path:
          description: Of the context.
          examples:
            - /devices/local
          maxLength: 1024
          type: string
        remove:
          $ref: "#/components/schemas/RemoveEdit"
          description: Remove it.
      required:
        - path
      type: object
    Edits:
      additionalProperties: false
      properties:
        dry_run:
          description: Judge them, and do nothing.
          type: boolean
        edits:
          description: Judged and done in this order; all of what one node owns. A context is created, changed or removed once; one that was removed may be created again.
          items:
            $ref: "#/components/schemas/Edit"
          maxItems: 10000
          minItems: 1
          type: array
      required:
        - edits
      type: object
    Event:
      properties:
        committed:
          description: When it was on the disk of the node that numbered it.
          format: date-time
          type: string
        count:
          description: How many events it stands for, where those are several.
          format: int64
          type: integer
        fields:
          description: What else was told.
          items:
            $ref: "#/components/schemas/EventField"
          type: array
        first:
          description: When the first of them happened.
          format: date-time
          type: string
        key:
          description: Its place in the log of this node; later ones are greater. Absent where a search found it at another node only.
          examples:
            - "3638784512000000000"
          type: string
        last:
          description: When the last of them happened.
          format: date-time
          type: string
        message:
          description: For people.
          type: string
        name:
          description: Which sort of event.
          examples:
            - message
          type: string
        node:
          description: ID of the node that numbered it.
          type: string
        path:
          description: The context whose event it is. Absent where that is gone.
          examples:
            - /devices/local
          type: string
        position:
          description: "Its number there: the same at all nodes."
          examples:
            - 7-0123456789abcdef@42
          type: string
        raw:
          contentEncoding: base64
          description: As it came, where that is more than the message.
          type: string
        severity:
          $ref: "#/components/schemas/Severity"
          description: How much it matters.
        source:
          description: "What in the world it is about: a host, an address."
          examples:
            - gate-2
          type: string
        time:
          description: When it happened, by the clock of who told it.
          format: date-time
          type: string
      required:
        - node
        - position
        - committed
        - severity
      type: object
    EventCount:
      properties:
        count:
          description: How many events.
          format: int64
          type: integer
        sizes:
          $ref: "#/components/schemas/Sizes"
          description: Where a field was asked for.
        time:
          description: When the time begins that is counted.
          format: date-time
          type: string
        value:
          description: Of what is counted by.
          examples:
            - gate-2
          type: string
      required:
        - count
      type: object
    EventCounts:
      properties:
        approximate:
          description: "There was more than could be counted apart: what single values and times have may be too little, as may how many values there are."
          type: boolean
        counts:
          description: By value, the most events first, and then by time.
          items:
            $ref: "#/components/schemas/EventCount"
          type: array
        damaged:
          description: "How many the disk of this node has changed since they were written: they are left out."
          format: int64
          type: integer
        missing:
          description: Nodes that did not answer. What is known of their events without them was counted.
          items:
            $ref: "#/components/schemas/MissingNode"
          type: array
        more_missing:
          description: How many nodes are missing besides those that are named.
          format: int64
          type: integer
        total:
          description: All of them.
          format: int64
          type: integer
        values:
          description: How many different values there are.
          format: int64
          type: integer
      required:
        - total
        - counts
        - values
        - missing
      type: object
    EventField:
      properties:
        name:
          description: What it is.
          examples:
            - facility
          type: string
        type:
          $ref: "#/components/schemas/Type"
          description: Of the value.
          examples:
            - string
        value:
          $ref: "#/components/schemas/Value"
          description: In the JSON form of its type.
      required:
        - name
        - type
        - value
      type: object
    EventPage:
      properties:
        cursor:
          description: "There may be more, also behind a page with fewer events than were asked for: give this as the parameter after."
          type: string
        damaged:
          description: "How many the disk has changed since they were written: they are left out."
          format: int64
          type: integer
        events:
          description: In the order that was asked for.
          items:
            $ref: "#/components/schemas/Event"
          type: array
      required:
        - events
      type: object
    ExplainedHop:
      properties:
        allowed:
          description: What it decides.
          type: boolean
        has:
          $ref: "#/components/schemas/Right"
          description: The right that there is.
        known:
          description: Where it is false the node decides by rules that only it knows.
          type: boolean
        need:
          $ref: "#/components/schemas/Right"
          description: The right that is needed.
        node:
          description: Which.
          examples:
            - berlin
          type: string
        origin:
          description: "Where that rule stands: the user, a role, a token's scope, an export."
          type: string
        rule:
          description: The number of the rule that decides.
          format: int32
          type: integer
        text:
          description: For a person.
          type: string
      required:
        - node
        - allowed
        - known
      type: object
    Explanation:
      properties:
        allowed:
          description: As far as this node knows.
          type: boolean
        hops:
          description: What each node on the way decides.
          items:
            $ref: "#/components/schemas/ExplainedHop"
          type: array
        remedy:
          description: What is to be done so that it is allowed.
          type: string
        text:
          description: For a person.
          examples:
            - "denied by berlin, rule 3: alice has operate, configure is needed"
          type: string
      required:
        - allowed
        - text
        - hops
      type: object
    ExportContext:
      properties:
        fixed:
          description: People neither create nor remove it.
          type: boolean
        found:
          description: It only shows what was found, or is part of the context above it.
          type: boolean
        kind:
          description: The key of its kind.
          format: int32
          minimum: 0
          type: integer
        label:
          description: For people.
          type: string
        path:
          description: In this node's tree.
          examples:
            - /devices/local
          type: string
        revision:
          description: Of the context.
          examples:
            - 7-0123456789abcdef@42
          type: string
        secrets:
          description: Names of secret settings that are set, where this node owns the context.
          items:
            type: string
          type: array
        settings:
          additionalProperties:
            $ref: "#/components/schemas/Value"
          description: Those that are set, by name, each in the JSON form of its type.
          type: object
        tags:
          additionalProperties:
            type: string
          description: Its own tags.
          type: object
        via:
          description: The nodes between this one and the owner, the owner last.
          items:
            type: string
          type: array
      required:
        - path
        - kind
        - revision
      type: object
    ExportKind:
      properties:
        creatable:
          description: Contexts of this kind can be created at this node.
          type: boolean
        description:
          description: Of the kind.
          type: string
        key:
          description: "By which contexts name it: kinds of the same name at different owners can differ."
          format: int32
          minimum: 0
          type: integer
        name:
          description: Of the kind.
          examples:
            - host
          type: string
        settings:
          description: That it has.
          items:
            $ref: "#/components/schemas/ExportSetting"
          type: array
        whole:
          description: What lies below such a context is part of it.
          type: boolean
      required:
        - key
        - name
        - settings
      type: object
    ExportPart:
      properties:
        change:
          description: "In the last line: the number of the node's change as of which all of it is true."
          format: int64
          minimum: 0
          type: integer
        complete:
          description: This is the last line. Where none says so, the export broke off.
          type: boolean
        contexts:
          description: In no particular order.
          items:
            $ref: "#/components/schemas/ExportContext"
          type: array
        kinds:
          description: Kinds of contexts, and what they can be set to.
          items:
            $ref: "#/components/schemas/ExportKind"
          type: array
        node:
          description: "In the last line: the node that answers."
          examples:
            - berlin
          type: string
        problem:
          $ref: "#/components/schemas/Problem"
          description: Why it broke off, where that can be told.
      type: object
    ExportSetting:
      properties:
        default:
          $ref: "#/components/schemas/Value"
          description: Where there is one.
        description:
          description: What it is for.
          type: string
        local:
          description: It can be set at its owner only, not over a link.
          type: boolean
        name:
          description: Of the setting.
          examples:
            - poll_interval
          type: string
        right:
          $ref: "#/components/schemas/Right"
          description: Needed to set it.
        secret:
          description: It can be written and never be read.
          type: boolean
        type:
          $ref: "#/components/schemas/Type"
          description: Of its value.
        unit:
          description: Of its value.
          type: string
      required:
        - name
        - type
        - right
      type: object
    Field:
      properties:
        description:
          description: What it means.
          type: string
        name:
          description: Of the parameter or result.
          examples:
            - lifetime
          type: string
        optional:
          description: It may be left out.
          type: boolean
        type:
          $ref: "#/components/schemas/Type"
          description: Of its value.
          examples:
            - duration
        unit:
          description: Of its value.
          type: string
      required:
        - name
        - type
      type: object
    Freshness:
      properties:
        as_of:
          description: All of it was true then, by this node's clock. Absent where that is not known.
          format: date-time
          type: string
        hops:
          description: "The way to the owner: the hop to this node first, the one from the owner last."
          items:
            $ref: "#/components/schemas/FreshnessHop"
          type: array
      required:
        - hops
      type: object
    FreshnessHop:
      properties:
        as_of:
          description: What comes over it was true then.
          format: date-time
          type: string
        changes_behind:
          description: For how long contexts and settings are missing that were told. Absent where none are.
          examples:
            - 3s
          type: string
        from:
          description: Whose it is, or who passes it on.
          examples:
            - berlin
          type: string
        interval:
          description: Samples come at least this far apart; 0s is each as it comes, never none.
          examples:
            - 0s
          type: string
        lag:
          description: Round trip of the newest heartbeat.
          examples:
            - 12ms
          type: string
        path:
          description: Where what comes over this hop hangs.
          type: string
        samples_behind:
          description: For how long samples are missing that were told.
          examples:
            - 3s
          type: string
        since:
          description: Since when it is in this state.
          format: date-time
          type: string
        skew:
          description: How far the clock of from is ahead of the clock of to, negative for behind.
          examples:
            - 1h0m0s
          type: string
        state:
          description: "Of the link between them: up, catching-up, stalled, stale, connecting and others; unknown where nobody has told."
          examples:
            - up
          type: string
        to:
          description: Who has mounted it.
          examples:
            - region-north
          type: string
      required:
        - path
        - from
        - to
        - state
      type: object
    Function:
      properties:
        description:
          description: What it does.
          type: string
        idempotent:
          description: Calling it twice does what calling it once does.
          type: boolean
        local:
          description: It can be called at its owner only, not over a link.
          type: boolean
        name:
          description: By which it is called.
          examples:
            - poll_now
          type: string
        parameters:
          description: What it takes.
          items:
            $ref: "#/components/schemas/Field"
          type: array
        results:
          description: What it answers.
          items:
            $ref: "#/components/schemas/Field"
          type: array
        right:
          $ref: "#/components/schemas/Right"
          description: Needed to call it.
      required:
        - name
        - right
        - parameters
        - results
      type: object
    History:
      properties:
        initial:
          description: "With step: the good value that held when the range began."
          format: double
          type: number
        missing:
          description: The owner, if it did not answer. There are no samples then.
          items:
            $ref: "#/components/schemas/MissingNode"
          type: array
        next:
          description: "There are more samples: ask again with this as from."
          format: date-time
          type: string
        previous:
          $ref: "#/components/schemas/HistorySample"
          description: "The last sample before the range: what held when it began."
        recording:
          description: The owner is recording the variable now.
          type: boolean
        rollups:
          description: With step. A period that is left out continues the last value of the one before.
          items:
            $ref: "#/components/schemas/HistoryRollup"
          type: array
        samples:
          description: Oldest first; empty with step.
          items:
            $ref: "#/components/schemas/HistorySample"
          type: array
        step:
          description: Of the rollups. It is whole hours from an hour on, and where samples were deleted.
          examples:
            - 1h0m0s
          type: string
        type:
          description: Of the variable.
          examples:
            - float64
          type: string
        unit:
          description: Of the variable.
          type: string
      required:
        - type
        - samples
        - rollups
        - recording
        - missing
      type: object
    HistoryImport:
      additionalProperties: false
      properties:
        hold:
          description: How long a sample is valid if no other follows; default 15m.
          examples:
            - 15m
          type: string
        samples:
          description: In any order.
          items:
            $ref: "#/components/schemas/HistorySample"
          maxItems: 20000
          type: array
      required:
        - samples
      type: object
    HistoryImported:
      properties:
        added:
          description: Samples that were stored.
          format: int32
          type: integer
        skipped:
          description: The variable has a sample of that time, or is being recorded since before it.
          format: int32
          type: integer
      required:
        - added
        - skipped
      type: object
    HistoryRollup:
      properties:
        count:
          description: How many good samples it has.
          format: int64
          type: integer
        gap:
          description: A gap, or a sample that is not good, begins in the period.
          type: boolean
        last:
          description: The value at the end of the period; absent if that was not good.
          format: double
          type: number
        max:
          description: The largest.
          format: double
          type: number
        mean:
          description: Their mean, not weighted by time.
          format: double
          type: number
        min:
          description: The smallest. Booleans count as 0 and 1, durations and times as seconds.
          format: double
          type: number
        time:
          description: The beginning of the period.
          format: date-time
          type: string
      required:
        - time
        - count
      type: object
    HistorySample:
      properties:
        quality:
          description: "good, uncertain, bad, or gap: nothing is known until the next sample. An import takes good where it is absent."
          examples:
            - good
          type: string
        reason:
          description: Why the quality is not good.
          examples:
            - node-stopped
          type: string
        time:
          description: In whole milliseconds.
          format: date-time
          type: string
        value:
          $ref: "#/components/schemas/Value"
          description: In the JSON form of the variable's type; null for a gap.
      required:
        - time
        - value
      type: object
    KeptRequest:
      properties:
        attempts:
          description: How often it was sent from here.
          format: int64
          type: integer
        fate:
          description: What is known of it. The last four are ends; unknown says that it may have been done or not.
          enum:
            - pending
            - sent
            - started
            - done
            - failed
            - expired
            - unknown
          type: string
        id:
          description: The same at all nodes.
          examples:
            - 00112233445566778899aabbccddeeff
          type: string
        kind:
          description: Of what is wrong.
          type: string
        made:
          description: When, by this node's clock like all times here.
          type: string
        name:
          description: Of the setting, variable or function.
          type: string
        operation:
          description: What is asked for.
          examples:
            - set
          type: string
        path:
          description: Of which context.
          type: string
        problem:
          description: What kept it from being done, or sent; only for who made it, and who may administer the node.
          type: string
        results:
          description: What a function answered.
          items:
            $ref: "#/components/schemas/Result"
          type: array
        revision:
          description: That the context got.
          type: string
        role:
          description: "What this node has to do with it: it was made here, it passed, or it is done here."
          enum:
            - made
            - passed
            - owner
          type: string
        since:
          description: It has this fate since then.
          type: string
        until:
          description: It is not begun after that.
          type: string
        via:
          description: The nodes that it went through, the owner last, as far as they are known.
          items:
            type: string
          type: array
        who:
          description: Who made it; only for them, and for who may administer the node.
          type: string
      required:
        - id
        - role
        - fate
        - since
        - operation
        - path
        - made
        - until
        - attempts
      type: object
    KeptRequests:
      properties:
        more:
          description: There are others after the last one.
          type: boolean
        requests:
          description: The newest first.
          items:
            $ref: "#/components/schemas/KeptRequest"
          type: array
      required:
        - requests
        - more
      type: object
    Matches:
      properties:
        children:
          description: In path order.
          items:
            $ref: "#/components/schemas/Child"
          type: array
        next:
          description: "There are more: give this as the parameter after."
          examples:
            - /devices/local
          type: string
        total:
          description: Matches on all pages.
          format: int32
          type: integer
      required:
        - children
        - total
      type: object
    MissingNode:
      properties:
        id:
          description: Of the node.
          type: string
        known:
          description: When the newest of its events was committed that is known without it. Absent where none is.
          format: date-time
          type: string
        name:
          description: What it is called.
          examples:
            - berlin
          type: string
        path:
          description: Where it hangs in this node's tree.
          examples:
            - /sites/berlin
          type: string
        reason:
          description: "Why: down, there is no connection to it; timeout, it did not answer in time or could not look at everything; refused; or version, its own knows no search."
          examples:
            - down
          type: string
      required:
        - id
        - name
        - path
        - reason
      type: object
    Move:
      additionalProperties: false
      properties:
        expected:
          description: The revision that the context must have.
          examples:
            - 7-0123456789abcdef@42
          type: string
        path:
          description: Of the context.
          examples:
            - /devices/a
          maxLength: 1024
          type: string
        to:
          description: The full new path, at the same owner.
          examples:
            - /devices/hall/b
          maxLength: 1024
          type: string
      required:
        - path
        - to
      type: object
    NetworkStatus:
      properties:
        alerts:
          description: Active alerts.
          format: int32
          type: integer
        down:
          description: Devices and links that are down.
          format: int32
          type: integer
        node:
          description: The node that answers.
          examples:
            - hq
          type: string
        omitted:
          description: Problems beyond the limit.
          format: int32
          type: integer
        problems:
          description: Down before unknown. Those of an unreachable site are only counted.
          items:
            $ref: "#/components/schemas/StatusProblem"
          type: array
        sites:
          description: This node first, then by path.
          items:
            $ref: "#/components/schemas/SiteStatus"
          type: array
        status:
          description: "The worst of everything. From best to worst: ok, warning, unknown, error, critical, down."
          examples:
            - down
          type: string
        unknown:
          description: Devices and links whose status is unknown.
          format: int32
          type: integer
      required:
        - node
        - status
        - sites
        - problems
        - omitted
        - down
        - unknown
        - alerts
      type: object
    NewContext:
      additionalProperties: false
      properties:
        kind:
          description: What sort of context.
          examples:
            - host
          maxLength: 255
          type: string
        label:
          description: For people; any text.
          examples:
            - The gateway itself
          type: string
        path:
          description: "Where: below a folder of this node, or at or below a mount point, where the owner of that creates it."
          examples:
            - /devices/local
          maxLength: 1024
          type: string
        settings:
          additionalProperties:
            $ref: "#/components/schemas/Value"
          description: By name, each in the JSON form of its type. What is left out has its default.
          examples:
            - poll_interval: 10s
          type: object
        texts:
          additionalProperties:
            type: string
          description: Settings by name as a person types them, in place of settings.
          type: object
      required:
        - path
        - kind
      type: object
    NewValue:
      additionalProperties: false
      properties:
        text:
          description: Or as a person types it, in place of value.
          examples:
            - 2s
          type: string
        value:
          $ref: "#/components/schemas/Value"
          description: In the JSON form of its type; null puts the default of a setting back.
      type: object
    Node:
      properties:
        contexts:
          description: How many contexts its tree has, mounted ones included.
          format: int64
          type: integer
        epoch:
          description: This life of the node.
          examples:
            - 7-0123456789abcdef
          type: string
        id:
          description: The fingerprint of its first root certificate, 64 hexadecimal digits.
          type: string
        name:
          description: What people call it.
          examples:
            - berlin
          type: string
        process_id:
          description: Of the program.
          format: int64
          type: integer
        started:
          description: When it began.
          format: date-time
          type: string
        version:
          description: Of the program. This and what follows are for whoever may see /system.
          type: string
      required:
        - name
        - id
      type: object
    OpenedSession:
      properties:
        expires:
          description: When it ends, whatever happens. A restart of the node ends it, too.
          format: date-time
          type: string
        token:
          description: "For the header Authorization: Bearer TOKEN. It is told this once."
          type: string
      required:
        - token
        - expires
      type: object
    PasswordChange:
      additionalProperties: false
      properties:
        current:
          description: A wrong one counts towards the lockout, like a failed login.
          format: password
          maxLength: 1024
          type: string
        password:
          description: The new password.
          format: password
          maxLength: 1024
          type: string
      required:
        - current
        - password
      type: object
    PendingAlertAction:
      properties:
        action:
          description: What was requested.
          examples:
            - acknowledge
          type: string
        by:
          description: The user.
          type: string
        request:
          description: Its ID below /requests.
          type: string
        time:
          description: When.
          type: string
      required:
        - action
        - by
        - time
        - request
      type: object
    Position:
      properties:
        from:
          description: "The context that sets it: this one, one above it, or its owner's /system."
          examples:
            - /sites/berlin/system
          type: string
        latitude:
          description: Degrees north (WGS 84).
          examples:
            - 52.52
          format: double
          type: number
        longitude:
          description: Degrees east (WGS 84).
          examples:
            - 13.405
          format: double
          type: number
      required:
        - latitude
        - longitude
        - from
      type: object
    PositionChange:
      additionalProperties: false
      properties:
        latitude:
          description: Degrees north (WGS 84).
          examples:
            - 52.52
          format: double
          maximum: 90
          minimum: -90
          type: number
        longitude:
          description: Degrees east (WGS 84).
          examples:
            - 13.405
          format: double
          maximum: 180
          minimum: -180
          type: number
      type: object
    Problem:
      properties:
        current:
          $ref: "#/components/schemas/Reading"
          description: What a setting is now that was to be set (status 412).
        detail:
          description: What happened, for a person.
          examples:
            - "denied by berlin, rule 3: alice has operate, configure is needed"
          type: string
        errors:
          description: What is wrong with the parts of a request that could not be read.
          items:
            $ref: "#/components/schemas/ProblemField"
          type: array
        kind:
          $ref: "#/components/schemas/ProblemKind"
          description: The class of the error, stable, the same in all interfaces of the node. What is absent and what is hidden from the caller are both not-found, with the same bytes.
          examples:
            - denied
        name:
          description: The setting, variable or function.
          examples:
            - poll_interval
          type: string
        node:
          description: "The node that refused, where that is known: behind a link it is another one than was asked."
          examples:
            - berlin
          type: string
        operation:
          description: What was being done.
          examples:
            - set
          type: string
        path:
          description: The context that it is about, as the request named it.
          examples:
            - /devices/local
          type: string
        remedy:
          description: What to do next, for a person.
          examples:
            - "log in, and send the header Authorization: Bearer TOKEN"
          type: string
        revision:
          description: The revision that the context has now (status 412); it is in the header ETag, too.
          examples:
            - 7-0123456789abcdef@42
          type: string
        rule:
          description: Who denied it and by which rule (kind denied).
          examples:
            - "denied by berlin, rule 3: alice has operate, configure is needed"
          type: string
        status:
          description: The HTTP status.
          examples:
            - 403
          format: int64
          type: integer
        title:
          description: The meaning of the status, the same for each problem of it.
          examples:
            - Forbidden
          type: string
        type:
          description: "urn:banyan:problem: and the kind."
          examples:
            - urn:banyan:problem:denied
          format: uri
          type: string
      required:
        - type
        - title
        - status
        - kind
      type: object
    ProblemField:
      properties:
        location:
          description: "Where: body, query, path or header, and the field."
          examples:
            - body.settings
          type: string
        message:
          description: What is wrong.
          examples:
            - expected object
          type: string
      required:
        - message
      type: object
    ProblemKind:
      description: The class of an error, stable, the same in all interfaces of the node. What is absent and what is hidden from the caller are both not-found, with the same bytes.
      enum:
        - internal
        - invalid
        - unauthenticated
        - denied
        - not-found
        - exists
        - conflict
        - unavailable
        - timeout
        - canceled
        - exhausted
        - unsupported
        - corrupt
        - unknown-fate
      type: string
    Quality:
      description: How far a value can be trusted. What is behind a link that is cut is uncertain.
      enum:
        - good
        - uncertain
        - bad
      type: string
    Reading:
      properties:
        as_of:
          description: "Of another node's, where a single value is asked for: when it was known to be true, by this node's clock."
          examples:
            - "2026-01-02T03:04:05.690Z"
          format: date-time
          type: string
        name:
          description: The setting or variable.
          examples:
            - cpu_percent
          type: string
        path:
          description: The context.
          examples:
            - /devices/local
          type: string
        published:
          description: When its owner published it, by the owner's clock.
          examples:
            - "2026-01-02T03:04:05.679Z"
          format: date-time
          type: string
        quality:
          $ref: "#/components/schemas/Quality"
          description: How far the value can be trusted. What is behind a link that is cut is uncertain.
          examples:
            - good
        reason:
          description: Why the quality is not good, such as stale, no-response, not-yet-read, disabled, suspended, device-error.
          examples:
            - stale
          type: string
        received:
          description: When this node got it.
          examples:
            - "2026-01-02T03:04:05.690Z"
          format: date-time
          type: string
        revision:
          description: Of the context; settings only.
          examples:
            - 7-0123456789abcdef@42
          type: string
        since:
          description: Since when the quality is what it is, where that is known.
          examples:
            - "2026-01-02T03:04:05.678Z"
          format: date-time
          type: string
        time:
          description: When it was so, by the clock of what was observed.
          examples:
            - "2026-01-02T03:04:05.678Z"
          format: date-time
          type: string
        type:
          $ref: "#/components/schemas/Type"
          description: Of the value; none where there is no value.
          examples:
            - float64
        unit:
          description: Of the value.
          examples:
            - "%"
          type: string
        value:
          $ref: "#/components/schemas/Value"
          description: In the JSON form of its type. A secret setting has none in any answer.
        via:
          description: The nodes between this one and the owner, the owner last. Absent for what this node owns.
          examples:
            - - region-north
              - berlin
          items:
            type: string
          type: array
      required:
        - path
        - name
        - type
        - value
        - quality
      type: object
    Readings:
      properties:
        complete:
          description: "In a snapshot: everything has been told."
          type: boolean
        conflated:
          description: "In a change: samples between the event before and this one were left out."
          type: boolean
        readings:
          description: In the order in which they came.
          items:
            $ref: "#/components/schemas/Reading"
          type: array
      required:
        - readings
      type: object
    RemoveEdit:
      additionalProperties: false
      properties:
        below:
          description: Everything below it, too.
          type: boolean
      type: object
    Report:
      properties:
        figures:
          description: Headline numbers.
          items:
            $ref: "#/components/schemas/ReportFigure"
          type: array
        from:
          description: The start of its period; absent for current values.
          format: date-time
          type: string
        missing:
          description: The nodes that did not answer.
          items:
            type: string
          type: array
        notes:
          description: How the figures are calculated.
          items:
            type: string
          type: array
        origin:
          description: Who made it, where and when.
          type: string
        subtitle:
          description: The time that it covers.
          type: string
        tables:
          description: The first is the main one.
          items:
            $ref: "#/components/schemas/ReportTable"
          type: array
        title:
          description: Of the report.
          type: string
        until:
          description: The end of its period.
          format: date-time
          type: string
        warnings:
          description: Other gaps in the data.
          items:
            type: string
          type: array
      required:
        - title
        - subtitle
        - origin
        - until
        - tables
      type: object
    ReportColumn:
      properties:
        bar:
          description: Its values are meant to be drawn as bars.
          type: boolean
        name:
          description: Its heading.
          type: string
        numeric:
          description: Its values are numbers.
          type: boolean
        unit:
          description: Of its values.
          type: string
      required:
        - name
      type: object
    ReportFigure:
      properties:
        label:
          description: What it is.
          examples:
            - Availability
          type: string
        value:
          description: Formatted.
          examples:
            - 99.95 %
          type: string
      required:
        - label
        - value
      type: object
    ReportRow:
      properties:
        flagged:
          description: The row is abnormal, or rests on incomplete data.
          type: boolean
        texts:
          description: The same, formatted.
          items:
            type: string
          type: array
        values:
          description: Exact; null for an empty cell.
          items:
            $ref: "#/components/schemas/Value"
          type: array
      required:
        - values
        - texts
      type: object
    ReportTable:
      properties:
        columns:
          description: In the order of the cells.
          items:
            $ref: "#/components/schemas/ReportColumn"
          type: array
        rows:
          description: In the order in which they are shown.
          items:
            $ref: "#/components/schemas/ReportRow"
          type: array
        title:
          description: Of the section.
          type: string
      required:
        - title
        - columns
        - rows
      type: object
    Result:
      properties:
        name:
          description: Of the result.
          examples:
            - expires
          type: string
        type:
          $ref: "#/components/schemas/Type"
          description: Of its value.
          examples:
            - time
        unit:
          description: Of its value.
          type: string
        value:
          $ref: "#/components/schemas/Value"
          description: In the JSON form of its type.
      required:
        - name
        - type
        - value
      type: object
    Results:
      properties:
        request:
          $ref: "#/components/schemas/KeptRequest"
          description: "With until: what is known of it."
        results:
          description: In the order in which they are declared.
          items:
            $ref: "#/components/schemas/Result"
          type: array
        via:
          description: The nodes that the request went through, the owner last.
          items:
            type: string
          type: array
      required:
        - results
      type: object
    Right:
      description: What somebody may do; each has those before it.
      enum:
        - none
        - view
        - operate
        - configure
        - administer
      type: string
    SearchPage:
      properties:
        cursor:
          description: "There may be more, also behind a page that is not full: give this as the parameter after."
          type: string
        damaged:
          description: "How many the disk of this node has changed since they were written: they are left out."
          format: int64
          type: integer
        events:
          description: In the order that was asked for.
          items:
            $ref: "#/components/schemas/Event"
          type: array
        missing:
          description: Nodes that did not answer. What is known of their events without them was looked at.
          items:
            $ref: "#/components/schemas/MissingNode"
          type: array
        more_missing:
          description: How many nodes are missing besides those that are named.
          format: int64
          type: integer
      required:
        - events
        - missing
      type: object
    Session:
      properties:
        current:
          description: The one that asks.
          type: boolean
        expires:
          description: When it ends.
          format: date-time
          type: string
        from:
          description: The address of its last request.
          examples:
            - 127.0.0.1:52100
          type: string
        id:
          description: Names it, and gives nothing to whoever reads it.
          type: string
        kind:
          description: session or token.
          examples:
            - session
          type: string
        since:
          description: When it began.
          format: date-time
          type: string
        streams:
          description: How many it has open.
          format: int64
          type: integer
        used:
          description: When it was used last.
          format: date-time
          type: string
      required:
        - id
        - kind
        - streams
      type: object
    Setting:
      properties:
        as_of:
          description: "Of another node's, where a single value is asked for: when it was known to be true, by this node's clock."
          examples:
            - "2026-01-02T03:04:05.690Z"
          format: date-time
          type: string
        description:
          description: What it is for.
          type: string
        local:
          description: It can be set at its owner only, not over a link.
          type: boolean
        name:
          description: The setting or variable.
          examples:
            - cpu_percent
          type: string
        path:
          description: The context.
          examples:
            - /devices/local
          type: string
        published:
          description: When its owner published it, by the owner's clock.
          examples:
            - "2026-01-02T03:04:05.679Z"
          format: date-time
          type: string
        quality:
          $ref: "#/components/schemas/Quality"
          description: How far the value can be trusted. What is behind a link that is cut is uncertain.
          examples:
            - good
        reason:
          description: Why the quality is not good, such as stale, no-response, not-yet-read, disabled, suspended, device-error.
          examples:
            - stale
          type: string
        received:
          description: When this node got it.
          examples:
            - "2026-01-02T03:04:05.690Z"
          format: date-time
          type: string
        revision:
          description: Of the context; settings only.
          examples:
            - 7-0123456789abcdef@42
          type: string
        right:
          $ref: "#/components/schemas/Right"
          description: Needed to set it.
        secret:
          description: It can be written and never be read.
          type: boolean
        since:
          description: Since when the quality is what it is, where that is known.
          examples:
            - "2026-01-02T03:04:05.678Z"
          format: date-time
          type: string
        time:
          description: When it was so, by the clock of what was observed.
          examples:
            - "2026-01-02T03:04:05.678Z"
          format: date-time
          type: string
        type:
          $ref: "#/components/schemas/Type"
          description: Of the value; none where there is no value.
          examples:
            - float64
        unit:
          description: Of the value.
          examples:
            - "%"
          type: string
        value:
          $ref: "#/components/schemas/Value"
          description: In the JSON form of its type. A secret setting has none in any answer.
        via:
          description: The nodes between this one and the owner, the owner last. Absent for what this node owns.
          examples:
            - - region-north
              - berlin
          items:
            type: string
          type: array
      required:
        - right
        - path
        - name
        - type
        - value
        - quality
      type: object
    SettingsChange:
      additionalProperties: false
      properties:
        label:
          description: The new label; what is left out stays.
          examples:
            - The gateway itself
          type: string
        position:
          $ref: "#/components/schemas/PositionChange"
          description: The new geographic position; {} clears it.
        settings:
          additionalProperties:
            $ref: "#/components/schemas/Value"
          description: By name, each in the JSON form of its type; null puts the default back. What is left out stays.
          examples:
            - poll_interval: 10s
              timeout: null
          type: object
        tags:
          additionalProperties:
            type: string
          description: Tags to set; an empty value removes one. What is left out stays.
          type: object
        texts:
          additionalProperties:
            type: string
          description: Settings by name as a person types them, in place of settings.
          type: object
      type: object
    SettingsDocument:
      additionalProperties: false
      properties:
        kind:
          description: "Of the context. It cannot be changed: where a request has it, it must be the right one."
          examples:
            - host
          type: string
        label:
          description: For people; any text.
          examples:
            - The gateway itself
          type: string
        settings:
          additionalProperties:
            $ref: "#/components/schemas/Value"
          description: By name, each in the JSON form of its type, which getContext tells. Secret ones are in no answer.
          examples:
            - poll_interval: 10s
          type: object
      required:
        - settings
      type: object
    Severity:
      description: How much an event matters; each is worse than those before it.
      enum:
        - debug
        - info
        - notice
        - warning
        - error
        - critical
      type: string
    SiteStatus:
      properties:
        alerts:
          description: Active alerts.
          format: int32
          type: integer
        devices:
          description: How many it has.
          format: int32
          type: integer
        down:
          description: Devices and links that are down.
          format: int32
          type: integer
        name:
          description: Of the node.
          examples:
            - berlin
          type: string
        path:
          description: The deepest path that contains all of its contexts.
          examples:
            - /sites/berlin
          type: string
        stale:
          description: Since when it is unreachable.
          format: date-time
          type: string
        status:
          description: The worst of its contexts and alerts.
          examples:
            - ok
          type: string
        unknown:
          description: Devices and links whose status is unknown.
          format: int32
          type: integer
        via:
          description: The nodes between this one and the site, the site last.
          items:
            type: string
          type: array
      required:
        - name
        - path
        - status
        - devices
        - down
        - unknown
        - alerts
      type: object
    Sizes:
      properties:
        least:
          description: The least of them.
          format: double
          type: number
        median:
          description: Half of them are not greater.
          format: double
          type: number
        most:
          description: The greatest.
          format: double
          type: number
        most_of_hundred:
          description: 99 in a hundred are not greater.
          format: double
          type: number
        most_of_ten:
          description: Nine in ten are not greater.
          format: double
          type: number
      required:
        - least
        - median
        - most_of_ten
        - most_of_hundred
        - most
      type: object
    Spreadsheet:
      properties:
        columns:
          description: The header row.
          items:
            type: string
          type: array
        rows:
          description: The other rows, without empty ones.
          items:
            $ref: "#/components/schemas/SpreadsheetRow"
          type: array
      required:
        - columns
        - rows
      type: object
    SpreadsheetFile:
      additionalProperties: false
      properties:
        content:
          contentEncoding: base64
          description: CSV as spreadsheet programs save it, or an .xlsx workbook.
          type: string
        name:
          description: For messages; the format is detected from the content.
          examples:
            - pumps.xlsx
          maxLength: 255
          type: string
      required:
        - content
      type: object
    SpreadsheetRow:
      properties:
        cells:
          description: One for each column.
          items:
            type: string
          type: array
        line:
          description: Line of a CSV file or row of a workbook, from 1.
          examples:
            - 2
          format: int32
          type: integer
      required:
        - line
        - cells
      type: object
    StatusProblem:
      properties:
        detail:
          description: Why.
          type: string
        kind:
          description: Of the context.
          examples:
            - modbus
          type: string
        label:
          description: For people.
          type: string
        node:
          description: Its owner.
          examples:
            - berlin
          type: string
        path:
          description: In this node's tree.
          examples:
            - /devices/plc-7
          type: string
        since:
          description: Since when it has that state.
          format: date-time
          type: string
        state:
          description: Its last known state.
          examples:
            - no-response
          type: string
        status:
          description: down or unknown.
          examples:
            - down
          type: string
      required:
        - path
        - kind
        - node
        - status
      type: object
    Table:
      additionalProperties: false
      description: "A value of the type table: typed columns, and rows of cells."
      properties:
        columns:
          description: The columns, in order.
          items:
            additionalProperties: false
            properties:
              name:
                description: Of the column.
                type: string
              type:
                description: Of its cells.
                enum:
                  - bool
                  - int64
                  - float64
                  - string
                  - bytes
                  - time
                  - duration
                  - ref
                type: string
            required:
              - name
              - type
            type: object
          type: array
        rows:
          description: Each row has a cell for each column.
          items:
            items:
              description: In the form of the column's type, or null.
            type: array
          type: array
      required:
        - columns
        - rows
      type: object
    Type:
      description: The type of a value; none where there is no value.
      enum:
        - none
        - bool
        - int64
        - float64
        - string
        - bytes
        - time
        - duration
        - ref
        - table
      type: string
    Value:
      anyOf:
        - type: boolean
        - type: number
        - type: string
        - $ref: "#/components/schemas/Table"
        - type: "null"
      description: |-
        A value in the JSON form of its type, which stands beside it as "type" or in the description of the context:

        | type | JSON | example |
        | --- | --- | --- |
        | bool | true or false | true |
        | int64 | a string, since a JSON number loses digits above 2^53; a number below that is read, too | "9007199254740993" |
        | float64 | a number, or "NaN", "Infinity", "-Infinity" | 12.5 |
        | string | a string | "text" |
        | bytes | base64 with padding, in a string | "aGVsbG8=" |
        | time | RFC 3339 in UTC, in a string; "" is no time | "2026-01-02T03:04:05.678Z" |
        | duration | as Go writes it, in a string | "1m30s" |
        | ref | PATH or PATH:NAME in a string, or "outside" for what may not be seen from here | "/sites/berlin:state" |
        | table | columns and rows; a cell has the form of its column's type, or is null | {"columns":[{"name":"n","type":"int64"}],"rows":[["1"],[null]]} |
        | none | null: there is no value | null |
      examples:
        - "9007199254740993"
        - 12.5
        - 1m30s
    Variable:
      properties:
        as_of:
          description: "Of another node's, where a single value is asked for: when it was known to be true, by this node's clock."
          examples:
            - "2026-01-02T03:04:05.690Z"
          format: date-time
          type: string
        declared_type:
          $ref: "#/components/schemas/Type"
          description: The type of its values, also while it has no value.
          examples:
            - float64
        description:
          description: What it says.
          type: string
        name:
          description: The setting or variable.
          examples:
            - cpu_percent
          type: string
        path:
          description: The context.
          examples:
            - /devices/local
          type: string
        published:
          description: When its owner published it, by the owner's clock.
          examples:
            - "2026-01-02T03:04:05.679Z"
          format: date-time
          type: string
        quality:
          $ref: "#/components/schemas/Quality"
          description: How far the value can be trusted. What is behind a link that is cut is uncertain.
          examples:
            - good
        reason:
          description: Why the quality is not good, such as stale, no-response, not-yet-read, disabled, suspended, device-error.
          examples:
            - stale
          type: string
        received:
          description: When this node got it.
          examples:
            - "2026-01-02T03:04:05.690Z"
          format: date-time
          type: string
        revision:
          description: Of the context; settings only.
          examples:
            - 7-0123456789abcdef@42
          type: string
        right:
          $ref: "#/components/schemas/Right"
          description: Needed to set it.
        since:
          description: Since when the quality is what it is, where that is known.
          examples:
            - "2026-01-02T03:04:05.678Z"
          format: date-time
          type: string
        time:
          description: When it was so, by the clock of what was observed.
          examples:
            - "2026-01-02T03:04:05.678Z"
          format: date-time
          type: string
        type:
          $ref: "#/components/schemas/Type"
          description: Of the value; none where there is no value.
          examples:
            - float64
        unit:
          description: Of the value.
          examples:
            - "%"
          type: string
        value:
          $ref: "#/components/schemas/Value"
          description: In the JSON form of its type. A secret setting has none in any answer.
        via:
          description: The nodes between this one and the owner, the owner last. Absent for what this node owns.
          examples:
            - - region-north
              - berlin
          items:
            type: string
          type: array
        writable:
          description: "It can be set: the value is passed to the device."
          type: boolean
      required:
        - path
        - name
        - type
        - value
        - quality
      type: object
    Who:
      properties:
        expires:
          description: When the session or the token ends.
          format: date-time
          type: string
        explanation:
          $ref: "#/components/schemas/Explanation"
          description: Where an address was given.
        name:
          description: Of the user.
          examples:
            - admin
          type: string
        node:
          description: Where the user is at home.
          examples:
            - berlin
          type: string
        rules:
          description: "What the user may do: pattern and right, in order; the first that matches holds."
          examples:
            - - /** administer
          items:
            type: string
          type: array
        scope:
          description: "Rules of the same form that narrow those: of a token, or of a session that must first set up TOTP."
          items:
            type: string
          type: array
        sessions:
          description: All sessions of the user, and the tokens that were used since the node's start.
          items:
            $ref: "#/components/schemas/Session"
          type: array
        token:
          description: The path of the token with which the caller asks.
          type: string
      required:
        - name
        - node
        - rules
        - sessions
      type: object
  securitySchemes:
    token:
      description: The token of a session or of a program.
      scheme: bearer
      type: http
info:
  description: |-
    One tree of contexts over many nodes, as resources. A context has settings (what is wanted), variables (what is observed) and functions.
    The same tree is there as gRPC and as JSON methods; no feature is in one of them only.

    **Who asks** is said by a token in the header Authorization: Bearer TOKEN: that of a session (openSession), or that of a program (the function
    create_token of a user). Operations without that requirement answer anybody.

    **Two who edit.** Each context has a revision, which is its ETag. A change with If-Match is done at that revision only; otherwise the answer is
    412 with the revision of now, and nothing has changed.

    **Twice is once.** A change with the header Idempotency-Key happens once, however often it is sent within a day.

    **Errors** are problems (RFC 9457), with the same kinds as in the other interfaces.
  license:
    identifier: Apache-2.0
    name: Apache License 2.0
  title: banyan
  version: 1.0.0
openapi: 3.1.0
paths:
  /alert-stats:
    get:
      description: Alarm rate, floods, the most frequent, chattering and stale alerts, and the time to acknowledge.
      operationId: getAlertStats
      parameters:
        - description: A duration, or a time in RFC 3339; the default is 24h.
          explode: false
          in: query
          name: since
          schema:
            description: A duration, or a time in RFC 3339; the default is 24h.
            examples:
              - 24h
            maxLength: 64
            type: string
        - description: Only alerts about contexts, or of definitions, at or below this path.
          explode: false
          in: query
          name: path
          schema:
            description: Only alerts about contexts, or of definitions, at or below this path.
            maxLength: 1024
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/AlertStats"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Read alarm management figures
      tags:
        - alerts
  /alert-stream:
    get:
      description: |-
        Open alerts and their changes as server-sent events (text/event-stream).

        | event | data | meaning |
        | --- | --- | --- |
        | alerts | AlertChanges | add or replace the alerts, and remove those that are closed |
        | problem | Problem | why the stream ends |

        The stream begins with all open alerts, in parts; synced is true from the last part on. After a reconnect, start from an empty list. A slow
        reader gets the latest state of each alert.
      operationId: watchAlerts
      parameters:
        - description: Only alerts about contexts, or of definitions, at or below this path.
          explode: false
          in: query
          name: path
          schema:
            description: Only alerts about contexts, or of definitions, at or below this path.
            examples:
              - /sites/berlin
            maxLength: 1024
            type: string
        - description: The minimum severity.
          explode: false
          in: query
          name: severity
          schema:
            description: The minimum severity.
            enum:
              - debug
              - info
              - notice
              - warning
              - error
              - critical
            type: string
      responses:
        "200":
          content:
            text/event-stream:
              schema:
                description: The events, one after the other as text; data is JSON on one line.
                items:
                  oneOf:
                    - properties:
                        data:
                          $ref: "#/components/schemas/AlertChanges"
                        event:
                          description: What it is.
                          enum:
                            - alerts
                          type: string
                      required:
                        - event
                        - data
                      title: Event alerts
                      type: object
                    - properties:
                        data:
                          $ref: "#/components/schemas/Problem"
                        event:
                          description: What it is.
                          enum:
                            - problem
                          type: string
                      required:
                        - event
                        - data
                      title: Event problem
                      type: object
                type: array
          description: The events.
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Subscribe to open alerts
      tags:
        - alerts
  /alerts:
    get:
      description: Most severe first, then newest first. An alert is open until it is both cleared and acknowledged.
      operationId: listAlerts
      parameters:
        - description: Only alerts about contexts, or of definitions, at or below this path.
          explode: false
          in: query
          name: path
          schema:
            description: Only alerts about contexts, or of definitions, at or below this path.
            examples:
              - /sites/berlin
            maxLength: 1024
            type: string
        - description: The minimum severity.
          explode: false
          in: query
          name: severity
          schema:
            description: The minimum severity.
            enum:
              - debug
              - info
              - notice
              - warning
              - error
              - critical
            type: string
        - description: The maximum number of alerts; 0 means 1000.
          explode: false
          in: query
          name: limit
          schema:
            description: The maximum number of alerts; 0 means 1000.
            format: int32
            maximum: 10000
            minimum: 0
            type: integer
        - description: The field next of the previous page.
          explode: false
          in: query
          name: after
          schema:
            description: The field next of the previous page.
            maxLength: 256
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/AlertPage"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: List the open alerts of all tiers
      tags:
        - alerts
  /alerts/{id}:
    get:
      description: A closed alert is reconstructed from the event logs.
      operationId: getAlert
      parameters:
        - description: The alert's ID. For an open alert, a unique prefix of at least 4 characters is enough.
          in: path
          name: id
          required: true
          schema:
            description: The alert's ID. For an open alert, a unique prefix of at least 4 characters is enough.
            examples:
              - k3v9q2xa1njd5c8
            maxLength: 64
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/AlertDetail"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Read an alert and its timeline
      tags:
        - alerts
  /alerts/{id}/actions:
    post:
      description: The action travels to the alert's owner. While the owner is unreachable it is pending, and this node retries for 7 days.
      operationId: actOnAlert
      parameters:
        - description: The alert's ID. For an open alert, a unique prefix of at least 4 characters is enough.
          in: path
          name: id
          required: true
          schema:
            description: The alert's ID. For an open alert, a unique prefix of at least 4 characters is enough.
            examples:
              - k3v9q2xa1njd5c8
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/AlertAction"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/AlertOutcome"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Acknowledge, shelve, assign or comment on an alert
      tags:
        - alerts
  /children/{path}:
    get:
      description: Page by page, in the order of names. The root can always be listed; any other path must be one that may be seen, or lie on the way to one.
      operationId: listChildren
      parameters:
        - description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
          in: path
          name: path
          required: true
          schema:
            description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
            examples:
              - /devices/local
            maxLength: 1025
            type: string
        - description: "The last segment of the path after which to go on: next of the page before."
          explode: false
          in: query
          name: after
          schema:
            description: "The last segment of the path after which to go on: next of the page before."
            examples:
              - local
            maxLength: 255
            type: string
        - description: How many at most.
          explode: false
          in: query
          name: limit
          schema:
            default: 200
            description: How many at most.
            format: int32
            maximum: 1000
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Children"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: List what lies directly below a path
      tags:
        - contexts
  /contexts:
    post:
      description: At the owner of the path. It needs the right configure there, and for each setting the right that is declared for it.
      operationId: createContext
      parameters:
        - description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
          in: header
          name: Idempotency-Key
          schema:
            description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
            examples:
              - 00112233445566778899aabbccddeeff
            maxLength: 64
            type: string
        - description: "Like 10m, or an instant, 7 days ahead at most: the node keeps the request, and sends it until its owner has answered, or until then. Where it has not ended within 2 s, the answer is 202 with its place in Location."
          explode: false
          in: query
          name: until
          schema:
            description: "Like 10m, or an instant, 7 days ahead at most: the node keeps the request, and sends it until its owner has answered, or until then. Where it has not ended within 2 s, the answer is 202 with its place in Location."
            examples:
              - 10m
            maxLength: 64
            type: string
        - description: respond-async has a request with until answered as soon as it is kept.
          in: header
          name: Prefer
          schema:
            description: respond-async has a request with until answered as soon as it is kept.
            examples:
              - respond-async
            maxLength: 256
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NewContext"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Created"
          description: Created
          headers:
            ETag:
              schema:
                description: The revision that it has.
                examples:
                  - "\"7-0123456789abcdef@43\""
                type: string
            Location:
              schema:
                description: Where it can be read; where it is not done yet (202), the request.
                examples:
                  - /api/v1/contexts/devices/local
                type: string
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Created"
          description: "The request is kept, and has not ended: Location says where it is."
          headers:
            ETag:
              schema:
                description: The revision that it has.
                examples:
                  - "\"7-0123456789abcdef@43\""
                type: string
            Location:
              schema:
                description: Where it can be read; where it is not done yet (202), the request.
                examples:
                  - /api/v1/contexts/devices/local
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Something of that name is there already, or something is in the way.
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is too large.
        "415":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is not JSON, or is packed.
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: This kind of context cannot do that, or the owner's version cannot.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
        "502":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "It may have been done or not: the connection to the owner ended. Sent again with the same Idempotency-Key it is not done twice."
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner cannot be reached now; trying later can help.
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner did not answer in time.
      summary: Create a context
      tags:
        - contexts
  /contexts/{path}:
    delete:
      description: At its owner. It needs the right configure.
      operationId: removeContext
      parameters:
        - description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
          in: path
          name: path
          required: true
          schema:
            description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
            examples:
              - /devices/local
            maxLength: 1025
            type: string
        - description: "The ETag of what was read: the change is done only while the context still has that revision; else the answer is 412, with the revision of now. * takes any revision, as does leaving it out."
          in: header
          name: If-Match
          schema:
            description: "The ETag of what was read: the change is done only while the context still has that revision; else the answer is 412, with the revision of now. * takes any revision, as does leaving it out."
            examples:
              - "\"7-0123456789abcdef@42\""
            maxLength: 256
            type: string
        - description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
          in: header
          name: Idempotency-Key
          schema:
            description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
            examples:
              - 00112233445566778899aabbccddeeff
            maxLength: 64
            type: string
        - description: "Like 10m, or an instant, 7 days ahead at most: the node keeps the request, and sends it until its owner has answered, or until then. Where it has not ended within 2 s, the answer is 202 with its place in Location."
          explode: false
          in: query
          name: until
          schema:
            description: "Like 10m, or an instant, 7 days ahead at most: the node keeps the request, and sends it until its owner has answered, or until then. Where it has not ended within 2 s, the answer is 202 with its place in Location."
            examples:
              - 10m
            maxLength: 64
            type: string
        - description: respond-async has a request with until answered as soon as it is kept.
          in: header
          name: Prefer
          schema:
            description: respond-async has a request with until answered as soon as it is kept.
            examples:
              - respond-async
            maxLength: 256
            type: string
        - description: Everything below it, too. Without it a context with something below it is not removed.
          explode: false
          in: query
          name: below
          schema:
            description: Everything below it, too. Without it a context with something below it is not removed.
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Done"
          description: OK
          headers:
            ETag:
              schema:
                description: The revision that the context has now, where a setting was changed.
                examples:
                  - "\"7-0123456789abcdef@43\""
                type: string
            Location:
              schema:
                description: Where a request is that has not ended (202).
                type: string
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Done"
          description: "The request is kept, and has not ended: Location says where it is."
          headers:
            ETag:
              schema:
                description: The revision that the context has now, where a setting was changed.
                examples:
                  - "\"7-0123456789abcdef@43\""
                type: string
            Location:
              schema:
                description: Where a request is that has not ended (202).
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Something of that name is there already, or something is in the way.
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "The context has another revision than If-Match names: somebody else changed it. Nothing was done; the problem and the header ETag have the revision of now."
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: This kind of context cannot do that, or the owner's version cannot.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
        "502":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "It may have been done or not: the connection to the owner ended. Sent again with the same Idempotency-Key it is not done twice."
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner cannot be reached now; trying later can help.
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner did not answer in time.
      summary: Remove a context
      tags:
        - contexts
    get:
      description: Settings, variables and functions, with what is declared of each, as far as the caller may see them.
      operationId: getContext
      parameters:
        - description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
          in: path
          name: path
          required: true
          schema:
            description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
            examples:
              - /devices/local
            maxLength: 1025
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Context"
          description: OK
          headers:
            ETag:
              schema:
                description: "The revision: of the settings, the kind and the label. Values of variables change without it."
                examples:
                  - "\"7-0123456789abcdef@42\""
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Read a context with everything of it
      tags:
        - contexts
  /count:
    get:
      description: How many events there are at this node and at all below it, each counted once. Each node answers for itself; those that do not are named.
      operationId: countEvents
      parameters:
        - description: Which log; event where none is given.
          explode: false
          in: query
          name: log
          schema:
            description: Which log; event where none is given.
            enum:
              - event
              - alert
            type: string
        - description: Events of contexts at and below it.
          explode: false
          in: query
          name: path
          schema:
            description: Events of contexts at and below it.
            examples:
              - /sites/berlin
            maxLength: 1024
            type: string
        - description: Of this one and above.
          explode: false
          in: query
          name: severity
          schema:
            description: Of this one and above.
            enum:
              - debug
              - info
              - notice
              - warning
              - error
              - critical
            type: string
        - description: Of this source.
          explode: false
          in: query
          name: source
          schema:
            description: Of this source.
            maxLength: 1024
            type: string
        - description: Of this sort.
          explode: false
          in: query
          name: name
          schema:
            description: Of this sort.
            maxLength: 1024
            type: string
        - description: Terms that must all occur in the message, in any case and order. link* is a prefix; a term with punctuation and a phrase in double quotes match as written.
          explode: false
          in: query
          name: text
          schema:
            description: Terms that must all occur in the message, in any case and order. link* is a prefix; a term with punctuation and a phrase in double quotes match as written.
            examples:
              - bearing temp*
            maxLength: 1024
            type: string
        - description: The terms of text may also occur in the event's host or program. This reads every event of the time range.
          explode: false
          in: query
          name: anywhere
          schema:
            description: The terms of text may also occur in the event's host or program. This reads every event of the time range.
            type: boolean
        - description: For which this condition in CEL holds.
          explode: false
          in: query
          name: where
          schema:
            description: For which this condition in CEL holds.
            examples:
              - fields.level < 0.2
            maxLength: 4096
            type: string
        - description: "The name of a search below /searches: what it says of events holds where no parameter says it."
          explode: false
          in: query
          name: saved
          schema:
            description: "The name of a search below /searches: what it says of events holds where no parameter says it."
            examples:
              - night
            maxLength: 64
            type: string
        - description: Committed at or after this time.
          explode: false
          in: query
          name: from
          schema:
            description: Committed at or after this time.
            examples:
              - "2026-01-02T03:04:05Z"
            maxLength: 64
            type: string
        - description: Committed before it.
          explode: false
          in: query
          name: until
          schema:
            description: Committed before it.
            maxLength: 64
            type: string
        - description: The answer comes by then, with what is there; 5s where none is given, 60s at most.
          explode: false
          in: query
          name: timeout
          schema:
            description: The answer comes by then, with what is there; 5s where none is given, 60s at most.
            examples:
              - 5s
            maxLength: 32
            type: string
        - description: Counts apart what has another severity, source, name, path, node, or another value of a field like fields.level.
          explode: false
          in: query
          name: by
          schema:
            description: Counts apart what has another severity, source, name, path, node, or another value of a field like fields.level.
            examples:
              - source
            maxLength: 255
            type: string
        - description: Counts times of this length apart, since 1970 in UTC.
          explode: false
          in: query
          name: every
          schema:
            description: Counts times of this length apart, since 1970 in UTC.
            examples:
              - 1h
            maxLength: 32
            type: string
        - description: Counts only events with a number in this field, and says how large it is.
          explode: false
          in: query
          name: of
          schema:
            description: Counts only events with a number in this field, and says how large it is.
            examples:
              - fields.level
            maxLength: 255
            type: string
        - description: So many values at most, those with the most events first; 0 means 100.
          explode: false
          in: query
          name: limit
          schema:
            description: So many values at most, those with the most events first; 0 means 100.
            format: int32
            maximum: 1000
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/EventCounts"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Count what happened, at all nodes
      tags:
        - events
  /edits:
    post:
      description: All of them in one commit, or, where one is refused, none; the problem tells of up to 20 that were refused. Each is judged like a request of its own, as if those before it had been done.
      operationId: applyEdits
      parameters:
        - description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
          in: header
          name: Idempotency-Key
          schema:
            description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
            examples:
              - 00112233445566778899aabbccddeeff
            maxLength: 64
            type: string
        - description: "Like 10m, or an instant, 7 days ahead at most: the node keeps the request, and sends it until its owner has answered, or until then. Where it has not ended within 2 s, the answer is 202 with its place in Location."
          explode: false
          in: query
          name: until
          schema:
            description: "Like 10m, or an instant, 7 days ahead at most: the node keeps the request, and sends it until its owner has answered, or until then. Where it has not ended within 2 s, the answer is 202 with its place in Location."
            examples:
              - 10m
            maxLength: 64
            type: string
        - description: respond-async has a request with until answered as soon as it is kept.
          in: header
          name: Prefer
          schema:
            description: respond-async has a request with until answered as soon as it is kept.
            examples:
              - respond-async
            maxLength: 256
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Edits"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Done"
          description: OK
          headers:
            ETag:
              schema:
                description: The revision that the context has now, where a setting was changed.
                examples:
                  - "\"7-0123456789abcdef@43\""
                type: string
            Location:
              schema:
                description: Where a request is that has not ended (202).
                type: string
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Done"
          description: "The request is kept, and has not ended: Location says where it is."
          headers:
            ETag:
              schema:
                description: The revision that the context has now, where a setting was changed.
                examples:
                  - "\"7-0123456789abcdef@43\""
                type: string
            Location:
              schema:
                description: Where a request is that has not ended (202).
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Something of that name is there already, or something is in the way.
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is too large.
        "415":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is not JSON, or is packed.
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: This kind of context cannot do that, or the owner's version cannot.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
        "502":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "It may have been done or not: the connection to the owner ended. Sent again with the same Idempotency-Key it is not done twice."
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner cannot be reached now; trying later can help.
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner did not answer in time.
      summary: Do several changes as one
      tags:
        - contexts
  /events:
    get:
      description: Events of contexts that the caller may see, those of other nodes included as far as they are kept here.
      operationId: listEvents
      parameters:
        - description: Which log; event where none is given.
          explode: false
          in: query
          name: log
          schema:
            description: Which log; event where none is given.
            enum:
              - event
              - alert
            type: string
        - description: Events of contexts at and below it.
          explode: false
          in: query
          name: path
          schema:
            description: Events of contexts at and below it.
            examples:
              - /sites/berlin
            maxLength: 1024
            type: string
        - description: Of this one and above.
          explode: false
          in: query
          name: severity
          schema:
            description: Of this one and above.
            enum:
              - debug
              - info
              - notice
              - warning
              - error
              - critical
            type: string
        - description: Of this source.
          explode: false
          in: query
          name: source
          schema:
            description: Of this source.
            maxLength: 1024
            type: string
        - description: Of this sort.
          explode: false
          in: query
          name: name
          schema:
            description: Of this sort.
            maxLength: 1024
            type: string
        - description: Terms that must all occur in the message, in any case and order. link* is a prefix; a term with punctuation and a phrase in double quotes match as written.
          explode: false
          in: query
          name: text
          schema:
            description: Terms that must all occur in the message, in any case and order. link* is a prefix; a term with punctuation and a phrase in double quotes match as written.
            examples:
              - bearing temp*
            maxLength: 1024
            type: string
        - description: The terms of text may also occur in the event's host or program. This reads every event of the time range.
          explode: false
          in: query
          name: anywhere
          schema:
            description: The terms of text may also occur in the event's host or program. This reads every event of the time range.
            type: boolean
        - description: For which this condition in CEL holds.
          explode: false
          in: query
          name: where
          schema:
            description: For which this condition in CEL holds.
            examples:
              - fields.level < 0.2
            maxLength: 4096
            type: string
        - description: That came at or after this time.
          explode: false
          in: query
          name: from
          schema:
            description: That came at or after this time.
            examples:
              - "2026-01-02T03:04:05Z"
            maxLength: 64
            type: string
        - description: That came before it.
          explode: false
          in: query
          name: until
          schema:
            description: That came before it.
            maxLength: 64
            type: string
        - description: The newest first, else as they came.
          explode: false
          in: query
          name: newest
          schema:
            description: The newest first, else as they came.
            type: boolean
        - description: The cursor of the page before.
          explode: false
          in: query
          name: after
          schema:
            description: The cursor of the page before.
            maxLength: 32
            type: string
        - description: The most; 0 means 100.
          explode: false
          in: query
          name: limit
          schema:
            description: The most; 0 means 100.
            format: int32
            maximum: 1000
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/EventPage"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The log did not answer in time; asking for less of it can help.
      summary: Read what happened
      tags:
        - events
  /export/{path}:
    get:
      description: "As of one moment, as far as the caller may see it: for who keeps settings in files. The answer is JSON lines (application/jsonl), each an ExportPart; it is whole where the last line says complete."
      operationId: exportTree
      parameters:
        - description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
          in: path
          name: path
          required: true
          schema:
            description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
            examples:
              - /devices/local
            maxLength: 1025
            type: string
      responses:
        "200":
          content:
            application/jsonl:
              schema:
                $ref: "#/components/schemas/ExportPart"
          description: The lines.
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Export everything below a path with its settings
      tags:
        - contexts
  /find:
    get:
      description: Searches everything that the caller may see, mounted nodes included. A context must match every parameter that is given.
      operationId: findContexts
      parameters:
        - description: Words that all occur in the path or the label, in any case.
          explode: false
          in: query
          name: text
          schema:
            description: Words that all occur in the path or the label, in any case.
            examples:
              - pump berlin
            maxLength: 1024
            type: string
        - description: Kinds, separated by commas; device stands for the kinds of all drivers.
          explode: false
          in: query
          name: kind
          schema:
            description: Kinds, separated by commas; device stands for the kinds of all drivers.
            examples:
              - snmp,modbus
            maxLength: 1024
            type: string
        - description: "Statuses, separated by commas: ok, warning, unknown, error, critical, down."
          explode: false
          in: query
          name: status
          schema:
            description: "Statuses, separated by commas: ok, warning, unknown, error, critical, down."
            examples:
              - down,critical
            maxLength: 255
            type: string
        - description: Only what is at or below it.
          explode: false
          in: query
          name: path
          schema:
            description: Only what is at or below it.
            examples:
              - /devices
            maxLength: 1024
            type: string
        - description: Only contexts that set a position themselves.
          explode: false
          in: query
          name: positioned
          schema:
            description: Only contexts that set a position themselves.
            type: boolean
        - description: A selector over own and inherited tags.
          explode: false
          in: query
          name: tags
          schema:
            description: A selector over own and inherited tags.
            examples:
              - env=prod,floor!=2
            maxLength: 4096
            type: string
        - description: next of the previous page.
          explode: false
          in: query
          name: after
          schema:
            description: next of the previous page.
            maxLength: 1024
            type: string
        - description: The size of the page.
          explode: false
          in: query
          name: limit
          schema:
            default: 200
            description: The size of the page.
            format: int32
            maximum: 1000
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Matches"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Find contexts by name, label, kind and status
      tags:
        - contexts
  /functions/{address}:
    post:
      description: At the owner of the context, with the right that is declared for the function. The context says which functions it has and what they take (getContext). The answer comes when the function has ended.
      operationId: callFunction
      parameters:
        - description: "PATH:NAME, like /devices/local:cpu_percent: the path of a context, and the name of something of it. The slash at its beginning may be left out, and slashes and the colon may be sent as they are or as %2F and %3A."
          in: path
          name: address
          required: true
          schema:
            description: "PATH:NAME, like /devices/local:cpu_percent: the path of a context, and the name of something of it. The slash at its beginning may be left out, and slashes and the colon may be sent as they are or as %2F and %3A."
            examples:
              - /devices/local:cpu_percent
            maxLength: 1281
            type: string
        - description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
          in: header
          name: Idempotency-Key
          schema:
            description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
            examples:
              - 00112233445566778899aabbccddeeff
            maxLength: 64
            type: string
        - description: "Like 10m, or an instant, 7 days ahead at most: the node keeps the request, and sends it until its owner has answered, or until then. Where it has not ended within 2 s, the answer is 202 with its place in Location."
          explode: false
          in: query
          name: until
          schema:
            description: "Like 10m, or an instant, 7 days ahead at most: the node keeps the request, and sends it until its owner has answered, or until then. Where it has not ended within 2 s, the answer is 202 with its place in Location."
            examples:
              - 10m
            maxLength: 64
            type: string
        - description: respond-async has a request with until answered as soon as it is kept.
          in: header
          name: Prefer
          schema:
            description: respond-async has a request with until answered as soon as it is kept.
            examples:
              - respond-async
            maxLength: 256
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Arguments"
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Results"
          description: OK
          headers:
            Location:
              schema:
                description: Where a request is that has not ended (202).
                type: string
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Results"
          description: "The request is kept, and has not ended: Location says where it is."
          headers:
            Location:
              schema:
                description: Where a request is that has not ended (202).
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Something of that name is there already, or something is in the way.
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is too large.
        "415":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is not JSON, or is packed.
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: This kind of context cannot do that, or the owner's version cannot.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
        "502":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "It may have been done or not: the connection to the owner ended. Sent again with the same Idempotency-Key it is not done twice."
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner cannot be reached now; trying later can help.
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner did not answer in time.
      summary: Call a function
      tags:
        - functions
  /history/{address}:
    get:
      description: Samples or rollups, read from the variable's owner through any number of tiers.
      operationId: getHistory
      parameters:
        - description: "PATH:NAME, like /devices/local:cpu_percent: the path of a context, and the name of something of it. The slash at its beginning may be left out, and slashes and the colon may be sent as they are or as %2F and %3A."
          in: path
          name: address
          required: true
          schema:
            description: "PATH:NAME, like /devices/local:cpu_percent: the path of a context, and the name of something of it. The slash at its beginning may be left out, and slashes and the colon may be sent as they are or as %2F and %3A."
            examples:
              - /devices/local:cpu_percent
            maxLength: 1281
            type: string
        - description: The beginning of the range; default an hour before its end.
          explode: false
          in: query
          name: from
          schema:
            description: The beginning of the range; default an hour before its end.
            examples:
              - "2026-01-02T03:04:05Z"
            maxLength: 64
            type: string
        - description: The end of the range, exclusive; default now.
          explode: false
          in: query
          name: until
          schema:
            description: The end of the range, exclusive; default now.
            maxLength: 64
            type: string
        - description: Return rollups of this length in place of samples, at most 10,000.
          explode: false
          in: query
          name: step
          schema:
            description: Return rollups of this length in place of samples, at most 10,000.
            examples:
              - 5m
            maxLength: 32
            type: string
        - description: The most samples; 0 means 10,000.
          explode: false
          in: query
          name: limit
          schema:
            description: The most samples; 0 means 10,000.
            format: int32
            maximum: 40000
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/History"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Read past values of a variable
      tags:
        - values
    post:
      description: For a variable that this node owns, with the right to configure its context. Stored samples are never replaced, so it is safe to repeat.
      operationId: importHistory
      parameters:
        - description: "PATH:NAME, like /devices/local:cpu_percent: the path of a context, and the name of something of it. The slash at its beginning may be left out, and slashes and the colon may be sent as they are or as %2F and %3A."
          in: path
          name: address
          required: true
          schema:
            description: "PATH:NAME, like /devices/local:cpu_percent: the path of a context, and the name of something of it. The slash at its beginning may be left out, and slashes and the colon may be sent as they are or as %2F and %3A."
            examples:
              - /devices/local:cpu_percent
            maxLength: 1281
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/HistoryImport"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/HistoryImported"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is too large.
        "415":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is not JSON, or is packed.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Add past values to a variable
      tags:
        - values
  /kinds:
    get:
      description: For a mounted path, a kind that its owner does not use yet is described as this node knows it.
      operationId: listKinds
      parameters:
        - description: List the kinds of the node that owns this path, not of this node.
          explode: false
          in: query
          name: path
          schema:
            description: List the kinds of the node that owns this path, not of this node.
            examples:
              - /sites/berlin/devices
            maxLength: 1024
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ContextKinds"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: List the kinds of contexts with their settings
      tags:
        - contexts
  /moves:
    post:
      description: With everything below it, keeping IDs, secrets and events. It needs the right configure at both paths.
      operationId: moveContext
      parameters:
        - description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
          in: header
          name: Idempotency-Key
          schema:
            description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
            examples:
              - 00112233445566778899aabbccddeeff
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Move"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Done"
          description: OK
          headers:
            ETag:
              schema:
                description: The revision that the context has now, where a setting was changed.
                examples:
                  - "\"7-0123456789abcdef@43\""
                type: string
            Location:
              schema:
                description: Where a request is that has not ended (202).
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Something of that name is there already, or something is in the way.
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is too large.
        "415":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is not JSON, or is packed.
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: This kind of context cannot do that, or the owner's version cannot.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
        "502":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "It may have been done or not: the connection to the owner ended. Sent again with the same Idempotency-Key it is not done twice."
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner cannot be reached now; trying later can help.
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner did not answer in time.
      summary: Rename or move a context
      tags:
        - contexts
  /node:
    get:
      description: Anybody may ask which node it is; how it is, whoever may see /system.
      operationId: getNode
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Node"
          description: OK
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      security: []
      summary: Find out which node this is
      tags:
        - node
  /report:
    get:
      description: A saved or ad-hoc one, with the caller's rights. It is also served at /v1/report, without the prefix /api.
      operationId: runReport
      parameters:
        - description: table, availability, alerts, consumption or query. Give this or saved.
          explode: false
          in: query
          name: type
          schema:
            description: table, availability, alerts, consumption or query. Give this or saved.
            examples:
              - availability
            type: string
        - description: The path of a saved table or report at this node. Other parameters replace its settings.
          explode: false
          in: query
          name: saved
          schema:
            description: The path of a saved table or report at this node. Other parameters replace its settings.
            type: string
        - description: json (the default), csv, xlsx, html or pdf.
          explode: false
          in: query
          name: format
          schema:
            description: json (the default), csv, xlsx, html or pdf.
            type: string
        - description: "All types but query: patterns of contexts, separated by commas."
          explode: false
          in: query
          name: paths
          schema:
            description: "All types but query: patterns of contexts, separated by commas."
            type: string
        - description: "table, availability and consumption: names of variables, separated by commas."
          explode: false
          in: query
          name: variables
          schema:
            description: "table, availability and consumption: names of variables, separated by commas."
            type: string
        - description: "All types but table: like 24h, yesterday, last-month or 2026-11-01..2026-11-15."
          explode: false
          in: query
          name: period
          schema:
            description: "All types but table: like 24h, yesterday, last-month or 2026-11-01..2026-11-15."
            type: string
        - description: "alerts, consumption and query: hour, day, week, month or none."
          explode: false
          in: query
          name: step
          schema:
            description: "alerts, consumption and query: hour, day, week, month or none."
            type: string
        - description: Like Europe/Berlin; default the node's.
          explode: false
          in: query
          name: timezone
          schema:
            description: Like Europe/Berlin; default the node's.
            type: string
        - description: "table: a CEL condition on the rows, like value > 80."
          explode: false
          in: query
          name: where
          schema:
            description: "table: a CEL condition on the rows, like value > 80."
            type: string
        - description: "table: node, kind, parent, tags.KEY or columns, separated by commas; all for one row."
          explode: false
          in: query
          name: group_by
          schema:
            description: "table: node, kind, parent, tags.KEY or columns, separated by commas; all for one row."
            type: string
        - description: "table: sum, avg, min or max, separated by commas."
          explode: false
          in: query
          name: aggregate
          schema:
            description: "table: sum, avg, min or max, separated by commas."
            type: string
        - description: "table: columns, separated by commas. A leading - sorts in descending order."
          explode: false
          in: query
          name: sort
          schema:
            description: "table: columns, separated by commas. A leading - sorts in descending order."
            type: string
        - description: "table: the maximum number of rows; 0 for all."
          explode: false
          in: query
          name: limit
          schema:
            description: "table: the maximum number of rows; 0 for all."
            type: string
        - description: "availability: the percentage to reach."
          explode: false
          in: query
          name: target
          schema:
            description: "availability: the percentage to reach."
            type: string
        - description: "availability, with variables: a CEL condition on value that holds while it is up."
          explode: false
          in: query
          name: up
          schema:
            description: "availability, with variables: a CEL condition on value that holds while it is up."
            type: string
        - description: "availability: patterns of maintenance windows whose time is left out, like /alerts/**."
          explode: false
          in: query
          name: maintenance
          schema:
            description: "availability: patterns of maintenance windows whose time is left out, like /alerts/**."
            type: string
        - description: "consumption: the reading at which the counters wrap to 0."
          explode: false
          in: query
          name: rollover
          schema:
            description: "consumption: the reading at which the counters wrap to 0."
            type: string
        - description: "query: PromQL, in which $__interval is the length of the step."
          explode: false
          in: query
          name: query
          schema:
            description: "query: PromQL, in which $__interval is the length of the step."
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Report"
            application/pdf:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            application/vnd.openxmlformats-officedocument.spreadsheetml.sheet:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            text/csv:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
            text/html:
              schema:
                contentMediaType: application/octet-stream
                format: binary
                type: string
          description: The report, in the format that was asked for.
          headers:
            Banyan-Incomplete:
              description: Once for each of the first problems, percent-encoded.
              schema:
                type: string
            Banyan-Missing-Nodes:
              description: How many nodes did not answer.
              schema:
                type: integer
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The report would exceed a limit.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The node cannot make it now.
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: It took too long.
      summary: Run a table or a report
      tags:
        - values
  /requests:
    get:
      description: Those of the caller, and those for what the caller may see.
      operationId: listRequests
      parameters:
        - description: Those that have ended, too.
          explode: false
          in: query
          name: ended
          schema:
            description: Those that have ended, too.
            type: boolean
        - description: The ID after which to go on.
          explode: false
          in: query
          name: after
          schema:
            description: The ID after which to go on.
            maxLength: 32
            type: string
        - description: The most; 0 means 200.
          explode: false
          in: query
          name: limit
          schema:
            description: The most; 0 means 200.
            format: int32
            maximum: 1000
            minimum: 0
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/KeptRequests"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: List requests that are sent until they are answered
      tags:
        - requests
  /requests/{id}:
    delete:
      description: By who made it, or who may administer the node. One that was sent may have been done, and is not given up.
      operationId: cancelRequest
      parameters:
        - description: Of the request.
          in: path
          name: id
          required: true
          schema:
            description: Of the request.
            examples:
              - 00112233445566778899aabbccddeeff
            maxLength: 32
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/KeptRequest"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Something of that name is there already, or something is in the way.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Give up a request that has not been sent
      tags:
        - requests
    get:
      description: With wait the answer comes when it has ended.
      operationId: getRequest
      parameters:
        - description: Of the request.
          in: path
          name: id
          required: true
          schema:
            description: Of the request.
            examples:
              - 00112233445566778899aabbccddeeff
            maxLength: 32
            type: string
        - description: Answer when it has ended, or after 30 s.
          explode: false
          in: query
          name: wait
          schema:
            description: Answer when it has ended, or after 30 s.
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/KeptRequest"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Read what became of a request
      tags:
        - requests
  /search:
    get:
      description: Events of this node and of all below it, in the order in which they were committed. Each node answers for itself; those that do not are named.
      operationId: searchEvents
      parameters:
        - description: Which log; event where none is given.
          explode: false
          in: query
          name: log
          schema:
            description: Which log; event where none is given.
            enum:
              - event
              - alert
            type: string
        - description: Events of contexts at and below it.
          explode: false
          in: query
          name: path
          schema:
            description: Events of contexts at and below it.
            examples:
              - /sites/berlin
            maxLength: 1024
            type: string
        - description: Of this one and above.
          explode: false
          in: query
          name: severity
          schema:
            description: Of this one and above.
            enum:
              - debug
              - info
              - notice
              - warning
              - error
              - critical
            type: string
        - description: Of this source.
          explode: false
          in: query
          name: source
          schema:
            description: Of this source.
            maxLength: 1024
            type: string
        - description: Of this sort.
          explode: false
          in: query
          name: name
          schema:
            description: Of this sort.
            maxLength: 1024
            type: string
        - description: Terms that must all occur in the message, in any case and order. link* is a prefix; a term with punctuation and a phrase in double quotes match as written.
          explode: false
          in: query
          name: text
          schema:
            description: Terms that must all occur in the message, in any case and order. link* is a prefix; a term with punctuation and a phrase in double quotes match as written.
            examples:
              - bearing temp*
            maxLength: 1024
            type: string
        - description: The terms of text may also occur in the event's host or program. This reads every event of the time range.
          explode: false
          in: query
          name: anywhere
          schema:
            description: The terms of text may also occur in the event's host or program. This reads every event of the time range.
            type: boolean
        - description: For which this condition in CEL holds.
          explode: false
          in: query
          name: where
          schema:
            description: For which this condition in CEL holds.
            examples:
              - fields.level < 0.2
            maxLength: 4096
            type: string
        - description: "The name of a search below /searches: what it says of events holds where no parameter says it."
          explode: false
          in: query
          name: saved
          schema:
            description: "The name of a search below /searches: what it says of events holds where no parameter says it."
            examples:
              - night
            maxLength: 64
            type: string
        - description: Committed at or after this time.
          explode: false
          in: query
          name: from
          schema:
            description: Committed at or after this time.
            examples:
              - "2026-01-02T03:04:05Z"
            maxLength: 64
            type: string
        - description: Committed before it.
          explode: false
          in: query
          name: until
          schema:
            description: Committed before it.
            maxLength: 64
            type: string
        - description: The newest first, else the oldest.
          explode: false
          in: query
          name: newest
          schema:
            description: The newest first, else the oldest.
            type: boolean
        - description: The cursor of the page before, with all other parameters as they were.
          explode: false
          in: query
          name: after
          schema:
            description: The cursor of the page before, with all other parameters as they were.
            maxLength: 256
            type: string
        - description: The most; 0 means 100.
          explode: false
          in: query
          name: limit
          schema:
            description: The most; 0 means 100.
            format: int32
            maximum: 1000
            minimum: 0
            type: integer
        - description: The answer comes by then, with what is there; 5s where none is given, 60s at most.
          explode: false
          in: query
          name: timeout
          schema:
            description: The answer comes by then, with what is there; 5s where none is given, 60s at most.
            examples:
              - 5s
            maxLength: 32
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SearchPage"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Search what happened, at all nodes
      tags:
        - events
  /session:
    delete:
      description: Ends a session of the caller's, and what it has open. The token of a program is ended by removing its context.
      operationId: closeSession
      parameters:
        - description: The id of another session of the caller's, as getSession tells it. Left out, the session that asks is ended.
          explode: false
          in: query
          name: session
          schema:
            description: The id of another session of the caller's, as getSession tells it. Left out, the session that asks is ended.
            maxLength: 64
            type: string
        - description: All sessions of the caller's.
          explode: false
          in: query
          name: all
          schema:
            description: All sessions of the caller's.
            type: boolean
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Closed"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: This kind of context cannot do that, or the owner's version cannot.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Log out
      tags:
        - session
    get:
      description: Who the caller is to this node, what they may do, and where else they are logged in.
      operationId: getSession
      parameters:
        - description: "PATH or PATH:NAME: explain whether the caller may act there."
          explode: false
          in: query
          name: address
          schema:
            description: "PATH or PATH:NAME: explain whether the caller may act there."
            examples:
              - /devices/local:poll_interval
            maxLength: 1281
            type: string
        - description: The right to explain; left out it is the one that is declared for the address.
          explode: false
          in: query
          name: right
          schema:
            description: The right to explain; left out it is the one that is declared for the address.
            enum:
              - view
              - operate
              - configure
              - administer
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Who"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Find out who one is
      tags:
        - session
    post:
      description: With a name and a password; the answer has a token. Programs use a token of their own, which the function create_token of a user draws.
      operationId: openSession
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Credentials"
        required: true
      responses:
        "201":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/OpenedSession"
          description: Created
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The name or the password is wrong; which of them nobody learns.
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is too large.
        "415":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is not JSON, or is packed.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      security: []
      summary: Log in
      tags:
        - session
  /session/password:
    put:
      description: Needs no rights. The caller's other sessions end; this one and API tokens stay valid.
      operationId: changePassword
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/PasswordChange"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Closed"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The current password is wrong, or the caller uses an API token.
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Something of that name is there already, or something is in the way.
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is too large.
        "415":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is not JSON, or is packed.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Change one's own password
      tags:
        - session
  /settings/{path}:
    get:
      description: Every setting that the caller may see with the value that it has, whether it was set or is the default.
      operationId: getSettings
      parameters:
        - description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
          in: path
          name: path
          required: true
          schema:
            description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
            examples:
              - /devices/local
            maxLength: 1025
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SettingsDocument"
          description: OK
          headers:
            ETag:
              schema:
                description: "The revision of the context: it changes when this document does, and when a secret setting is set."
                examples:
                  - "\"7-0123456789abcdef@42\""
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Read the settings of a context as one document
      tags:
        - contexts
    patch:
      description: Those that the body names, in one commit or not at all, with the right that is declared for each.
      operationId: changeSettings
      parameters:
        - description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
          in: path
          name: path
          required: true
          schema:
            description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
            examples:
              - /devices/local
            maxLength: 1025
            type: string
        - description: "The ETag of what was read: the change is done only while the context still has that revision; else the answer is 412, with the revision of now. * takes any revision, as does leaving it out."
          in: header
          name: If-Match
          schema:
            description: "The ETag of what was read: the change is done only while the context still has that revision; else the answer is 412, with the revision of now. * takes any revision, as does leaving it out."
            examples:
              - "\"7-0123456789abcdef@42\""
            maxLength: 256
            type: string
        - description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
          in: header
          name: Idempotency-Key
          schema:
            description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
            examples:
              - 00112233445566778899aabbccddeeff
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SettingsChange"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Done"
          description: OK
          headers:
            ETag:
              schema:
                description: The revision that the context has now, where a setting was changed.
                examples:
                  - "\"7-0123456789abcdef@43\""
                type: string
            Location:
              schema:
                description: Where a request is that has not ended (202).
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Something of that name is there already, or something is in the way.
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "The context has another revision than If-Match names: somebody else changed it. Nothing was done; the problem and the header ETag have the revision of now."
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is too large.
        "415":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is not JSON, or is packed.
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: This kind of context cannot do that, or the owner's version cannot.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
        "502":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "It may have been done or not: the connection to the owner ended. Sent again with the same Idempotency-Key it is not done twice."
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner cannot be reached now; trying later can help.
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner did not answer in time.
      summary: Change some settings of a context
      tags:
        - contexts
    put:
      description: "All of them in one commit, or none: each setting gets the value that the document has, and one that the document leaves out gets its default back, but for secret ones, which stay. If-Match is required. The rights are those for each setting that becomes different."
      operationId: replaceSettings
      parameters:
        - description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
          in: path
          name: path
          required: true
          schema:
            description: "The path of a context in this node's tree, like /devices/local. The slash at its beginning may be left out, and slashes may be sent as they are or as %2F: /contexts/devices/local and /contexts/%2Fdevices%2Flocal are the same. The root is %2F, or nothing. Segments have the characters A-Z a-z 0-9 _ . -, 1 to 255 of them; there are at most 64 of them and 1,024 bytes in all."
            examples:
              - /devices/local
            maxLength: 1025
            type: string
        - description: "The ETag of what was read: the change is done only while the context still has that revision; else the answer is 412, with the revision of now. * takes any revision, as does leaving it out."
          in: header
          name: If-Match
          schema:
            description: "The ETag of what was read: the change is done only while the context still has that revision; else the answer is 412, with the revision of now. * takes any revision, as does leaving it out."
            examples:
              - "\"7-0123456789abcdef@42\""
            maxLength: 256
            type: string
        - description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
          in: header
          name: Idempotency-Key
          schema:
            description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
            examples:
              - 00112233445566778899aabbccddeeff
            maxLength: 64
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SettingsDocument"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Done"
          description: OK
          headers:
            ETag:
              schema:
                description: The revision that the context has now, where a setting was changed.
                examples:
                  - "\"7-0123456789abcdef@43\""
                type: string
            Location:
              schema:
                description: Where a request is that has not ended (202).
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Something of that name is there already, or something is in the way.
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "The context has another revision than If-Match names: somebody else changed it. Nothing was done; the problem and the header ETag have the revision of now."
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is too large.
        "415":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is not JSON, or is packed.
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: This kind of context cannot do that, or the owner's version cannot.
        "428":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "If-Match is missing: whoever replaces a document says which one they have read."
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
        "502":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "It may have been done or not: the connection to the owner ended. Sent again with the same Idempotency-Key it is not done twice."
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner cannot be reached now; trying later can help.
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner did not answer in time.
      summary: Replace the settings of a context
      tags:
        - contexts
  /spreadsheets:
    post:
      description: Returns the cells of a CSV or .xlsx file as text. Nothing is stored.
      operationId: convertSpreadsheet
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SpreadsheetFile"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Spreadsheet"
          description: OK
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is too large.
        "415":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is not JSON, or is packed.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Read a spreadsheet for an import
      tags:
        - contexts
  /status:
    get:
      description: Lists the sites, and the devices and links that are down or unknown, as far as the caller may see them.
      operationId: getStatus
      parameters:
        - description: Only what is at or below it.
          explode: false
          in: query
          name: path
          schema:
            description: Only what is at or below it.
            examples:
              - /devices
            type: string
        - description: The most problems to list.
          explode: false
          in: query
          name: limit
          schema:
            default: 100
            description: The most problems to list.
            format: int32
            maximum: 10000
            minimum: 1
            type: integer
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/NetworkStatus"
          description: OK
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Find out what is wrong
      tags:
        - node
  /tail:
    get:
      description: |-
        Events as they come to this node, as server-sent events (text/event-stream), until the caller goes away.

        | event | data | meaning |
        | --- | --- | --- |
        | event | Event | something that happened |
        | problem | Problem | why the stream ends; nothing comes after it |

        The field id is the event's key. After a break, ask again with the last one in the header Last-Event-ID: the stream goes on behind it, and
        nothing is missing or told twice, but for what the log no longer keeps. The stream begins with an id alone, so that this holds before the first event, too. Events are read
        from the log: who is slower than they come gets all of them, later. A comment comes every 15 s where nothing else does: a stream that is silent for longer is dead. It ends
        within a second of the session or the token that it was opened with. A reader that takes nothing for 20 s is cut off.
      operationId: tailEvents
      parameters:
        - description: Which log; event where none is given.
          explode: false
          in: query
          name: log
          schema:
            description: Which log; event where none is given.
            enum:
              - event
              - alert
            type: string
        - description: Events of contexts at and below it.
          explode: false
          in: query
          name: path
          schema:
            description: Events of contexts at and below it.
            examples:
              - /sites/berlin
            maxLength: 1024
            type: string
        - description: Of this one and above.
          explode: false
          in: query
          name: severity
          schema:
            description: Of this one and above.
            enum:
              - debug
              - info
              - notice
              - warning
              - error
              - critical
            type: string
        - description: Of this source.
          explode: false
          in: query
          name: source
          schema:
            description: Of this source.
            maxLength: 1024
            type: string
        - description: Of this sort.
          explode: false
          in: query
          name: name
          schema:
            description: Of this sort.
            maxLength: 1024
            type: string
        - description: Terms that must all occur in the message, in any case and order. link* is a prefix; a term with punctuation and a phrase in double quotes match as written.
          explode: false
          in: query
          name: text
          schema:
            description: Terms that must all occur in the message, in any case and order. link* is a prefix; a term with punctuation and a phrase in double quotes match as written.
            examples:
              - bearing temp*
            maxLength: 1024
            type: string
        - description: The terms of text may also occur in the event's host or program. This reads every event of the time range.
          explode: false
          in: query
          name: anywhere
          schema:
            description: The terms of text may also occur in the event's host or program. This reads every event of the time range.
            type: boolean
        - description: For which this condition in CEL holds.
          explode: false
          in: query
          name: where
          schema:
            description: For which this condition in CEL holds.
            examples:
              - fields.level < 0.2
            maxLength: 4096
            type: string
        - description: So many of the newest are told first, fewer where they are long.
          explode: false
          in: query
          name: last
          schema:
            description: So many of the newest are told first, fewer where they are long.
            format: int32
            maximum: 1000
            minimum: 0
            type: integer
        - description: "The id that came last before a break: the stream goes on behind it, whatever the parameter last says."
          in: header
          name: Last-Event-ID
          schema:
            description: "The id that came last before a break: the stream goes on behind it, whatever the parameter last says."
            examples:
              - "3638784512000000000"
            maxLength: 32
            type: string
      responses:
        "200":
          content:
            text/event-stream:
              schema:
                description: The events, one after the other as text; data is JSON on one line.
                items:
                  oneOf:
                    - properties:
                        data:
                          $ref: "#/components/schemas/Event"
                        event:
                          description: What it is.
                          enum:
                            - event
                          type: string
                        id:
                          description: Its key.
                          type: string
                      required:
                        - event
                        - id
                        - data
                      title: Event event
                      type: object
                    - properties:
                        data:
                          $ref: "#/components/schemas/Problem"
                        event:
                          description: What it is.
                          enum:
                            - problem
                          type: string
                      required:
                        - event
                        - data
                      title: Event problem
                      type: object
                type: array
          description: The events.
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The log did not answer in time; asking for less of it can help.
      summary: Follow what happens
      tags:
        - events
  /values/{address}:
    get:
      description: What it is now, with its type, unit, quality and times.
      operationId: getValue
      parameters:
        - description: "PATH:NAME, like /devices/local:cpu_percent: the path of a context, and the name of something of it. The slash at its beginning may be left out, and slashes and the colon may be sent as they are or as %2F and %3A."
          in: path
          name: address
          required: true
          schema:
            description: "PATH:NAME, like /devices/local:cpu_percent: the path of a context, and the name of something of it. The slash at its beginning may be left out, and slashes and the colon may be sent as they are or as %2F and %3A."
            examples:
              - /devices/local:cpu_percent
            maxLength: 1281
            type: string
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Reading"
          description: OK
          headers:
            ETag:
              schema:
                description: "Of a setting: the revision of its context. A variable has none."
                examples:
                  - "\"7-0123456789abcdef@42\""
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Read a setting or a variable
      tags:
        - values
    put:
      description: At its owner, with the right that is declared for it. A setting is committed, and the answer has the new revision; with If-Match it is only while the context has that revision. What a variable is set to is passed to the device, and the effect comes back as a new value of it.
      operationId: setValue
      parameters:
        - description: "PATH:NAME, like /devices/local:cpu_percent: the path of a context, and the name of something of it. The slash at its beginning may be left out, and slashes and the colon may be sent as they are or as %2F and %3A."
          in: path
          name: address
          required: true
          schema:
            description: "PATH:NAME, like /devices/local:cpu_percent: the path of a context, and the name of something of it. The slash at its beginning may be left out, and slashes and the colon may be sent as they are or as %2F and %3A."
            examples:
              - /devices/local:cpu_percent
            maxLength: 1281
            type: string
        - description: "The ETag of what was read: the change is done only while the context still has that revision; else the answer is 412, with the revision of now. * takes any revision, as does leaving it out."
          in: header
          name: If-Match
          schema:
            description: "The ETag of what was read: the change is done only while the context still has that revision; else the answer is 412, with the revision of now. * takes any revision, as does leaving it out."
            examples:
              - "\"7-0123456789abcdef@42\""
            maxLength: 256
            type: string
        - description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
          in: header
          name: Idempotency-Key
          schema:
            description: "32 hexadecimal digits that the client draws: sent again with the same digits within a day, by the same caller and with the same content, the request is not done twice, and is answered with what became of it."
            examples:
              - 00112233445566778899aabbccddeeff
            maxLength: 64
            type: string
        - description: "Like 10m, or an instant, 7 days ahead at most: the node keeps the request, and sends it until its owner has answered, or until then. Where it has not ended within 2 s, the answer is 202 with its place in Location."
          explode: false
          in: query
          name: until
          schema:
            description: "Like 10m, or an instant, 7 days ahead at most: the node keeps the request, and sends it until its owner has answered, or until then. Where it has not ended within 2 s, the answer is 202 with its place in Location."
            examples:
              - 10m
            maxLength: 64
            type: string
        - description: respond-async has a request with until answered as soon as it is kept.
          in: header
          name: Prefer
          schema:
            description: respond-async has a request with until answered as soon as it is kept.
            examples:
              - respond-async
            maxLength: 256
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NewValue"
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Done"
          description: OK
          headers:
            ETag:
              schema:
                description: The revision that the context has now, where a setting was changed.
                examples:
                  - "\"7-0123456789abcdef@43\""
                type: string
            Location:
              schema:
                description: Where a request is that has not ended (202).
                type: string
        "202":
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Done"
          description: "The request is kept, and has not ended: Location says where it is."
          headers:
            ETag:
              schema:
                description: The revision that the context has now, where a setting was changed.
                examples:
                  - "\"7-0123456789abcdef@43\""
                type: string
            Location:
              schema:
                description: Where a request is that has not ended (202).
                type: string
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "403":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The caller may see it, and may not do this with it. The problem names the node and the rule.
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "409":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Something of that name is there already, or something is in the way.
        "412":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "The context has another revision than If-Match names: somebody else changed it. Nothing was done; the problem and the header ETag have the revision of now."
        "413":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is too large.
        "415":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The body is not JSON, or is packed.
        "422":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: This kind of context cannot do that, or the owner's version cannot.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
        "502":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: "It may have been done or not: the connection to the owner ended. Sent again with the same Idempotency-Key it is not done twice."
        "503":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner cannot be reached now; trying later can help.
        "504":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The owner did not answer in time.
      summary: Set a setting or a writable variable
      tags:
        - values
  /watch:
    get:
      description: |-
        Readings as they change, as server-sent events (text/event-stream), until the caller goes away.

        | event | data | meaning |
        | --- | --- | --- |
        | snapshot | Readings | everything watched as it is, when the stream begins; in several events where it is much, the last of them with complete |
        | change | Readings | what has changed: each sample of a variable while the reader keeps up; conflated says that samples were left out, and these are the latest |
        | problem | Problem | why the stream ends; nothing comes after it |

        The field id numbers the events of one stream from 1, without gaps. State is not replayed: after a break, connect again and take the new
        snapshot, which makes up for whatever was missed; the header Last-Event-ID is not read. A comment comes every 15 s where nothing else does:
        a stream that is silent for longer is dead. It ends within a second of the session or the token that it was opened with, and when something
        that is watched goes, or may no longer be seen. A reader that takes nothing for 20 s is cut off.
      operationId: watch
      parameters:
        - description: "What to watch, once for each: PATH:NAME for a setting or a variable, PATH for all of a context. They have to fit into the request, whose line and headers have 32 KiB in all: that is some 500 addresses of 40 characters. Who wants more watches whole contexts, or several streams."
          explode: true
          in: query
          name: address
          required: true
          schema:
            description: "What to watch, once for each: PATH:NAME for a setting or a variable, PATH for all of a context. They have to fit into the request, whose line and headers have 32 KiB in all: that is some 500 addresses of 40 characters. Who wants more watches whole contexts, or several streams."
            examples:
              - - /devices/local:cpu_percent
            items:
              type: string
            maxItems: 1000
            minItems: 1
            type: array
      responses:
        "200":
          content:
            text/event-stream:
              schema:
                description: The events, one after the other as text; data is JSON on one line.
                items:
                  oneOf:
                    - properties:
                        data:
                          $ref: "#/components/schemas/Readings"
                        event:
                          description: What it is.
                          enum:
                            - snapshot
                          type: string
                        id:
                          description: Its number in this stream.
                          type: string
                      required:
                        - event
                        - id
                        - data
                      title: Event snapshot
                      type: object
                    - properties:
                        data:
                          $ref: "#/components/schemas/Readings"
                        event:
                          description: What it is.
                          enum:
                            - change
                          type: string
                        id:
                          description: Its number in this stream.
                          type: string
                      required:
                        - event
                        - id
                        - data
                      title: Event change
                      type: object
                    - properties:
                        data:
                          $ref: "#/components/schemas/Problem"
                        event:
                          description: What it is.
                          enum:
                            - problem
                          type: string
                        id:
                          description: Its number in this stream.
                          type: string
                      required:
                        - event
                        - id
                        - data
                      title: Event problem
                      type: object
                type: array
          description: The events.
        "400":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: The request cannot be read, or can never succeed as it stands.
        "401":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: No token, or one that is not valid (any more).
        "404":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Nothing is there that the caller may see.
        "429":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: Too many requests, or a limit of the node is reached. Where the header Retry-After is there, it says after how many seconds to come again.
          headers:
            Retry-After:
              description: Seconds to wait.
              schema:
                type: integer
        "500":
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/Problem"
          description: A defect of the node; its log has the detail.
      summary: Watch settings and variables
      tags:
        - values
security:
  - token: []
servers:
  - description: The node that serves this document.
    url: /api/v1
tags:
  - description: The tree.
    name: contexts
  - description: Single settings and variables of contexts.
    name: values
  - description: What contexts can do.
    name: functions
  - description: Requests that are sent until they are answered.
    name: requests
  - description: What happened.
    name: events
  - description: What needs attention, on all tiers.
    name: alerts
  - description: Who asks.
    name: session
  - description: The node itself, and this document.
    name: node
