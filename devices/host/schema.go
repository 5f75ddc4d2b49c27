package host

import (
	"banyan/devices"
	"banyan/model"
)

// The driver's variables, by their index in the schema.
const (
	variableCPUPercent = iota
	variableLoad1
	variableLoad5
	variableLoad15
	variableMemoryUsedPercent
	variableMemoryTotal
	variableMemoryAvailable
	variableSwapUsedPercent
	variableSwapTotal
	variableUptime
	variableBootTime
	variableProcesses
	variableHostname
	variableOS
	variablePlatform
	variableKernel
	variableArchitecture
	variableFailedUnits
	variableModel
	variableSerialNumber
	variableSoftwareVersion
	variableCores
	variableOOMKills
	variableOpenFiles
	variableMaxOpenFiles
)

var schema = &model.Schema{
	Kind:        Kind,
	Description: "The machine on which the node runs.",
	Traits:      model.Traits{Tenants: model.Refused},
	Form: model.Form{
		{Setting: "watch_processes", Basic: true, Example: "sshd, postgres"},
	},
	Settings: []model.Setting{
		model.Option("disks", model.Plain, model.Bool(true), "Show a child for each local disk, below disks."),
		model.Option("interfaces", model.Plain, model.Bool(true), "Show a child for each network interface, below interfaces."),
		devices.MemberSetting,
		devices.WatchProcessesSetting,
		model.Option("systemd", model.Plain, model.Bool(true), "Show a child for each failed systemd unit, below systemd_units."),
	},
	Variables: []model.Variable{
		variableCPUPercent:        {Name: "cpu_percent", Type: model.TypeFloat64, Unit: "%", Description: "CPU utilization of all cores since the last poll."},
		variableLoad1:             {Name: "load1", Type: model.TypeFloat64, Description: "Load average over 1 minute."},
		variableLoad5:             {Name: "load5", Type: model.TypeFloat64, Description: "Load average over 5 minutes."},
		variableLoad15:            {Name: "load15", Type: model.TypeFloat64, Description: "Load average over 15 minutes."},
		variableMemoryUsedPercent: {Name: "memory_used_percent", Type: model.TypeFloat64, Unit: "%", Description: "Percentage of memory in use, excluding caches."},
		variableMemoryTotal:       {Name: "memory_total", Type: model.TypeInt64, Unit: "B", Description: "Memory of the machine."},
		variableMemoryAvailable:   {Name: "memory_available", Type: model.TypeInt64, Unit: "B", Description: "Memory that programs can get without swapping."},
		variableSwapUsedPercent:   {Name: "swap_used_percent", Type: model.TypeFloat64, Unit: "%", Description: "Percentage of swap space in use; 0 if there is none."},
		variableSwapTotal:         {Name: "swap_total", Type: model.TypeInt64, Unit: "B", Description: "Swap space of the machine."},
		variableUptime:            {Name: "uptime", Type: model.TypeDuration, Description: "Time since the system started."},
		variableBootTime:          {Name: "boot_time", Type: model.TypeTime, Description: "When the system started."},
		variableProcesses:         {Name: "processes", Type: model.TypeInt64, Description: "Number of processes."},
		variableHostname:          {Name: "hostname", Type: model.TypeString, Description: "Host name of the machine."},
		variableOS:                {Name: "os", Type: model.TypeString, Description: "The operating system: linux, darwin, windows."},
		variablePlatform:          {Name: "platform", Type: model.TypeString, Description: "The distribution and its version."},
		variableKernel:            {Name: "kernel", Type: model.TypeString, Description: "The version of the kernel."},
		variableArchitecture:      {Name: "architecture", Type: model.TypeString, Description: "CPU architecture."},
		variableFailedUnits:       {Name: "failed_units", Type: model.TypeInt64, Description: "Number of systemd units that have failed."},
		variableModel:             {Name: "model", Type: model.TypeString, Description: "Model of the machine, as its firmware gives it."},
		variableSerialNumber:      {Name: "serial_number", Type: model.TypeString, Description: "Serial number of the machine. On most, only root can read it."},
		variableSoftwareVersion:   {Name: "software_version", Type: model.TypeString, Description: "The distribution and its version, under the name that all devices use."},
		variableCores:             {Name: "cores", Type: model.TypeInt64, Description: "Number of CPU cores."},
		variableOOMKills:          {Name: "oom_kills", Type: model.TypeInt64, Description: "Processes killed for lack of memory since the system started."},
		variableOpenFiles:         {Name: "open_files", Type: model.TypeInt64, Description: "File descriptors in use."},
		variableMaxOpenFiles:      {Name: "max_open_files", Type: model.TypeInt64, Description: "The kernel's limit on file descriptors."},
	},
}

// The variables of a disk.
const (
	diskTotal = iota
	diskUsed
	diskFree
	diskUsedPercent
	diskDevice
	diskFileSystem
	diskReadBytes
	diskWrittenBytes
	diskReads
	diskWrites
	diskMountPoint
	diskInodesPercent
	diskQueue
)

var diskSchema = &model.Schema{
	Kind:        Kind + ".disk",
	Description: "A mounted file system; the label is where it is mounted.",
	Variables: []model.Variable{
		diskTotal:         {Name: "total", Type: model.TypeInt64, Unit: "B", Description: "Size of the file system."},
		diskUsed:          {Name: "used", Type: model.TypeInt64, Unit: "B", Description: "Space in use."},
		diskFree:          {Name: "free", Type: model.TypeInt64, Unit: "B", Description: "Space available to unprivileged users."},
		diskUsedPercent:   {Name: "used_percent", Type: model.TypeFloat64, Unit: "%", Description: "Percentage in use of the space that unprivileged users can have."},
		diskDevice:        {Name: "device", Type: model.TypeString, Description: "Block device that holds the file system."},
		diskFileSystem:    {Name: "file_system", Type: model.TypeString, Description: "File system type."},
		diskReadBytes:     {Name: "read_bytes", Type: model.TypeInt64, Unit: "B", Description: "Read from the device since the system started."},
		diskWrittenBytes:  {Name: "written_bytes", Type: model.TypeInt64, Unit: "B", Description: "Written to the device since the system started."},
		diskReads:         {Name: "reads", Type: model.TypeInt64, Description: "Read operations since the system started."},
		diskWrites:        {Name: "writes", Type: model.TypeInt64, Description: "Write operations since the system started."},
		diskMountPoint:    {Name: "mount_point", Type: model.TypeString, Description: "Where it is mounted."},
		diskInodesPercent: {Name: "inodes_percent", Type: model.TypeFloat64, Unit: "%", Description: "Percentage of inodes in use; 0 if their number is not fixed."},
		diskQueue:         {Name: "queue", Type: model.TypeFloat64, Description: "Average number of requests that wait or are in progress."},
	},
}

// The variables of a network interface.
const (
	interfaceUp = iota
	interfaceMTU
	interfaceHardware
	interfaceReceivedBytes
	interfaceSentBytes
	interfaceReceivedPackets
	interfaceSentPackets
	interfaceReceiveErrors
	interfaceSendErrors
	interfaceReceiveDrops
	interfaceSendDrops
	interfaceErrorPercent
	interfaceOperStatus
	interfaceSpeed
	interfaceName
)

var interfaceSchema = &model.Schema{
	Kind:        Kind + ".interface",
	Description: "A network interface; the label is its name.",
	Variables: []model.Variable{
		interfaceUp:              {Name: "up", Type: model.TypeBool, Description: "Whether the interface is administratively up."},
		interfaceMTU:             {Name: "mtu", Type: model.TypeInt64, Unit: "B", Description: "Maximum transmission unit."},
		interfaceHardware:        {Name: "hardware_address", Type: model.TypeString, Description: "The MAC address; empty where there is none."},
		interfaceReceivedBytes:   {Name: "received_bytes", Type: model.TypeInt64, Unit: "B", Description: "Bytes received since the interface was created."},
		interfaceSentBytes:       {Name: "sent_bytes", Type: model.TypeInt64, Unit: "B", Description: "Bytes sent since the interface was created."},
		interfaceReceivedPackets: {Name: "received_packets", Type: model.TypeInt64, Description: "Packets received."},
		interfaceSentPackets:     {Name: "sent_packets", Type: model.TypeInt64, Description: "Packets sent."},
		interfaceReceiveErrors:   {Name: "receive_errors", Type: model.TypeInt64, Description: "Packets that arrived damaged."},
		interfaceSendErrors:      {Name: "send_errors", Type: model.TypeInt64, Description: "Packets that could not be sent."},
		interfaceReceiveDrops:    {Name: "receive_drops", Type: model.TypeInt64, Description: "Packets dropped on receiving."},
		interfaceSendDrops:       {Name: "send_drops", Type: model.TypeInt64, Description: "Packets dropped on sending."},
		interfaceErrorPercent:    {Name: "error_percent", Type: model.TypeFloat64, Unit: "%", Description: "Share of packets with errors in the worse direction; 0 below one error in ten seconds."},
		interfaceOperStatus:      {Name: "oper_status", Type: model.TypeString, Description: "State of a physical interface on Linux, such as up or down."},
		interfaceSpeed:           {Name: "speed", Type: model.TypeInt64, Unit: "bit/s", Description: "Speed of a physical interface on Linux."},
		interfaceName:            {Name: "name", Type: model.TypeString, Description: "The name of the interface."},
	},
}
