// The parts of libnice 0.1.19, GLib 2 and usrsctp 0.9.5 that are used, declared here so that no header is needed.
#pragma once
#include <netinet/in.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/types.h>

typedef struct list {
    void *data;
    struct list *next;
} GSList;

typedef union {
    struct sockaddr_in ip4;
    struct sockaddr_in6 ip6;
} NiceAddress;

enum { NICE_COMPATIBILITY_RFC5245 = 0, NICE_AGENT_OPTION_ICE_TRICKLE = 1 << 3, NICE_AGENT_OPTION_CONSENT_FRESHNESS = 1 << 5 };
enum { NICE_COMPONENT_STATE_CONNECTED = 3, NICE_COMPONENT_STATE_READY, NICE_COMPONENT_STATE_FAILED };
enum { NICE_RELAY_TYPE_TURN_UDP, NICE_RELAY_TYPE_TURN_TCP };
enum { G_SIGNAL_MATCH_DATA = 1 << 4 };

typedef void (*NiceAgentRecvFunc)(void *agent, unsigned stream, unsigned component, unsigned count, char *bytes, void *data);

// GLib's functions are found through libnice, which links it. nice_agent_consent_lost only proves the version.
#define NICE_FUNCTIONS(F) \
    F(void, g_free, (void *)) \
    F(void, g_list_free_full, (void *, void (*)(void *))) \
    F(int, g_main_context_iteration, (void *, int)) \
    F(void *, g_main_context_new, (void)) \
    F(void, g_main_context_push_thread_default, (void *)) \
    F(void, g_main_context_wakeup, (void *)) \
    F(void, g_object_set, (void *, const char *, ...)) \
    F(void, g_object_unref, (void *)) \
    F(unsigned long, g_signal_connect_data, (void *, const char *, void (*)(void), void *, void *, int)) \
    F(unsigned, g_signal_handlers_disconnect_matched, (void *, int, unsigned, uint32_t, void *, void *, void *)) \
    F(unsigned, g_source_attach, (void *, void *)) \
    F(void, g_source_destroy, (void *)) \
    F(void, g_source_set_callback, (void *, int (*)(void *), void *, void *)) \
    F(void, g_source_unref, (void *)) \
    F(void *, g_timeout_source_new, (unsigned)) \
    F(int, nice_address_set_from_string, (NiceAddress *, const char *)) \
    F(int, nice_agent_add_local_address, (void *, NiceAddress *)) \
    F(unsigned, nice_agent_add_stream, (void *, unsigned)) \
    F(int, nice_agent_attach_recv, (void *, unsigned, unsigned, void *, NiceAgentRecvFunc, void *)) \
    F(void, nice_agent_close_async, (void *, void (*)(void *, void *, void *), void *)) \
    F(int, nice_agent_consent_lost, (void *, unsigned, unsigned)) \
    F(int, nice_agent_gather_candidates, (void *, unsigned)) \
    F(char *, nice_agent_generate_local_candidate_sdp, (void *, void *)) \
    F(int, nice_agent_get_selected_pair, (void *, unsigned, unsigned, void **, void **)) \
    F(void *, nice_agent_new_full, (void *, int, int)) \
    F(void *, nice_agent_parse_remote_candidate_sdp, (void *, unsigned, const char *)) \
    F(int, nice_agent_send, (void *, unsigned, unsigned, unsigned, const char *)) \
    F(int, nice_agent_set_local_credentials, (void *, unsigned, const char *, const char *)) \
    F(void, nice_agent_set_port_range, (void *, unsigned, unsigned, unsigned, unsigned)) \
    F(int, nice_agent_set_relay_info, (void *, unsigned, unsigned, const char *, unsigned, const char *, const char *, int)) \
    F(int, nice_agent_set_remote_candidates, (void *, unsigned, unsigned, const GSList *)) \
    F(int, nice_agent_set_remote_credentials, (void *, unsigned, const char *, const char *)) \
    F(void, nice_candidate_free, (void *)) \
    F(void *, nice_interfaces_get_local_ips, (int))

#ifndef __USRSCTP_H__
struct socket;

struct sockaddr_conn {
    uint16_t sconn_family, sconn_port;
    void *sconn_addr;
};

struct sctp_rcvinfo {
    uint16_t rcv_sid, rcv_ssn, rcv_flags;
    uint32_t rcv_ppid, rcv_tsn, rcv_cumtsn, rcv_context, rcv_assoc_id;
};

struct sctp_sendv_spa {
    uint32_t sendv_flags;
    struct {
        uint16_t snd_sid, snd_flags;
        uint32_t snd_ppid, snd_context, snd_assoc_id;
    } sendv_sndinfo;
    struct {
        uint16_t pr_policy;
        uint32_t pr_value;
    } sendv_prinfo;
    uint16_t sendv_authinfo;
};

struct sctp_initmsg {
    uint16_t sinit_num_ostreams, sinit_max_instreams, sinit_max_attempts, sinit_max_init_timeo;
};

struct sctp_event {
    uint32_t se_assoc_id;
    uint16_t se_type;
    uint8_t se_on;
};

struct sctp_assoc_value {
    uint32_t assoc_id, assoc_value;
};

struct sctp_rtoinfo {
    uint32_t srto_assoc_id, srto_initial, srto_max, srto_min;
};

struct sctp_paddrparams {
    struct sockaddr_storage spp_address;
    uint32_t spp_assoc_id, spp_hbinterval, spp_pathmtu, spp_flags, spp_ipv6_flowlabel;
    uint16_t spp_pathmaxrxt;
    uint8_t spp_dscp;
};

struct sctp_assoc_change {
    uint16_t sac_type, sac_flags;
    uint32_t sac_length;
    uint16_t sac_state, sac_error, sac_outbound_streams, sac_inbound_streams;
    uint32_t sac_assoc_id;
};

enum { AF_CONN = 123, MSG_NOTIFICATION = 0x2000 };
enum { SCTP_RTOINFO = 1, SCTP_INITMSG = 3, SCTP_NODELAY = 4, SCTP_PEER_ADDR_PARAMS = 0x0a, SCTP_EVENT = 0x1e };
enum { SCTP_RECVRCVINFO = 0x1f, SCTP_ENABLE_STREAM_RESET = 0x900, SCTP_ENABLE_RESET_STREAM_REQ = 1 };
enum { SCTP_ASSOC_CHANGE = 1, SCTP_PARTIAL_DELIVERY_EVENT = 7, SCTP_STREAM_RESET_EVENT = 9, SCTP_COMM_UP = 1 };
enum { SCTP_SENDV_SPA = 4, SCTP_SEND_SNDINFO_VALID = 1, SCTP_SEND_PRINFO_VALID = 2 };
enum { SCTP_UNORDERED = 0x400, SCTP_PR_SCTP_RTX = 3, SPP_PMTUD_DISABLE = 0x10 };
#endif

#define SCTP_FUNCTIONS(F) \
    F(int, usrsctp_bind, (struct socket *, struct sockaddr *, socklen_t)) \
    F(void, usrsctp_close, (struct socket *)) \
    F(int, usrsctp_connect, (struct socket *, struct sockaddr *, socklen_t)) \
    F(void, usrsctp_conninput, (void *, const void *, size_t, uint8_t)) \
    F(void, usrsctp_deregister_address, (void *)) \
    F(void, usrsctp_handle_timers, (uint32_t)) \
    F(void, usrsctp_init_nothreads, (uint16_t, int (*)(void *, void *, size_t, uint8_t, uint8_t), void *)) \
    F(ssize_t, usrsctp_recvv, (struct socket *, void *, size_t, void *, socklen_t *, void *, socklen_t *, unsigned *, int *)) \
    F(void, usrsctp_register_address, (void *)) \
    F(ssize_t, usrsctp_sendv, (struct socket *, const void *, size_t, void *, int, void *, socklen_t, unsigned, int)) \
    F(int, usrsctp_set_non_blocking, (struct socket *, int)) \
    F(int, usrsctp_setsockopt, (struct socket *, int, int, const void *, socklen_t)) \
    F(struct socket *, usrsctp_socket, (int, int, int, void *, void *, uint32_t, void *)) \
    F(int, usrsctp_sysctl_set_sctp_asconf_enable, (uint32_t)) \
    F(int, usrsctp_sysctl_set_sctp_auth_enable, (uint32_t)) \
    F(int, usrsctp_sysctl_set_sctp_delayed_sack_time_default, (uint32_t)) \
    F(int, usrsctp_sysctl_set_sctp_ecn_enable, (uint32_t))

#define DECLARE_FUNCTION(result, name, parameters) result(*name) parameters;

// The loaded functions, and the GLib context in which all agents run.
extern struct mesh_rtc_libraries {
    NICE_FUNCTIONS(DECLARE_FUNCTION)
    SCTP_FUNCTIONS(DECLARE_FUNCTION)
    void *context;
} mesh_rtc_libraries;

#define LIB mesh_rtc_libraries
